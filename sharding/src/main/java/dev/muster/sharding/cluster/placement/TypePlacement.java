package dev.muster.sharding.cluster.placement;

import dev.muster.sharding.PlacementKey;

/** What a type declares with {@link PlacementKey}. Either component may be empty. */
public record TypePlacement(String group, String separator) {
    public static final TypePlacement NONE = new TypePlacement("", "");

    private static final String SEPARATORS = "/:.-_@#|~+";

    /**
     * Reads the annotation of an entity class.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    public static TypePlacement declaredBy(Class<?> type) {
        PlacementKey key = type.getAnnotation(PlacementKey.class);
        if (key == null) {
            return NONE;
        }
        String subject = "the @PlacementKey of " + type.getSimpleName();
        TypePlacement declared = new TypePlacement(key.group(), requireSeparator(subject, key.separator()));
        if (declared.equals(NONE)) {
            throw new IllegalArgumentException(subject + " needs a group, a separator or both");
        } else if (!key.group().matches("[A-Za-z0-9._-]{0,64}")) {
            throw new IllegalArgumentException(subject + " has the group '" + key.group()
                    + "'; use up to 64 letters, digits, dots, dashes or underscores");
        }
        return declared;
    }

    /** Returns {@code separator} if it is empty or valid, and otherwise throws {@link IllegalArgumentException}. */
    public static String requireSeparator(String subject, String separator) {
        if (separator.length() > 1 || !SEPARATORS.contains(separator)) {
            throw new IllegalArgumentException(subject + " has the separator '" + separator + "'; use one of "
                    + String.join(" ", SEPARATORS.split("")));
        }
        return separator;
    }

    /** Describes a separator in the form "placed by ...". */
    public static String describe(String separator) {
        return separator.isEmpty() ? "the whole id" : "the part of the id before '" + separator + "'";
    }

    /** Returns the part of an id that determines its shard. */
    public static String keyOf(String entityId, String separator) {
        int end = separator.isEmpty() ? -1 : entityId.indexOf(separator.charAt(0));
        return end < 0 ? entityId : entityId.substring(0, end);
    }

    public ShardId shardOf(String entityId, int shards) {
        return ShardId.of(keyOf(entityId, separator), shards);
    }
}
