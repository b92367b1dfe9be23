package dev.muster.sharding.delivery;

/**
 * Which entity.
 *
 * @param type the name of its type
 */
public record EntityName(String type, String id) implements Comparable<EntityName> {
    @Override
    public int compareTo(EntityName other) {
        int byType = type.compareTo(other.type);
        return byType == 0 ? id.compareTo(other.id) : byType;
    }

    /** For people. */
    @Override
    public String toString() {
        return type + " [" + id + "]";
    }
}
