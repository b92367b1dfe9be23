package dev.muster.runtime.view;

import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.bridge.CommittedStates;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;

/**
 * Identifies the stored rows of one definition of a view. Releases whose definitions differ have tables of their own.
 *
 * @param fingerprint see {@link ViewDefinition#fingerprint} and {@link #inHistory}
 * @param owner identifies the store of the entities, because several clusters can share a database for views
 */
public record TableName(String view, String fingerprint, String entityType, String owner) {
    /** The owner of the tables in the same database as their entities. */
    static final String OWN_STORE = "-";

    private static final int OWNER_BYTES = 8;

    /** Members advertise the tables that they declare as roles with this prefix. */
    private static final String ROLE_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "view-";

    /**
     * Returns the name of a view's table.
     *
     * @throws IllegalArgumentException if the view's entity type is not among the hosted ones, or has a check that the view would bypass
     */
    static TableName of(ViewDefinition<?> view, List<EntityType<?>> hosted, ProtocolTable protocols) {
        EntityType<?> entityType = hosted.stream()
                .filter(candidate -> candidate.type() == view.entityClass())
                .findFirst()
                .orElseThrow(
                        () -> new IllegalArgumentException(
                                "the view [" + view.name() + "] lists "
                                        + view.entityClass().getSimpleName()
                                        + ", which this node does not host; register it with entity(...), or in Spring with @EntityComponent"));
        String type = entityType.name();
        if (view.access() == null && CommittedStates.checksRequests(entityType)) {
            throw new IllegalArgumentException("the view [" + view.name() + "] lists " + type
                    + ", whose checkRequests(...) cannot guard its rows; declare restrictedTo(field, contextKey) on the"
                    + " view, or unrestricted() if every query may read them");
        }
        return new TableName(
                view.name(),
                view.fingerprint(type + " " + CommittedStates.describeInterpretation(protocols, type)),
                type,
                OWN_STORE);
    }

    /** Is the inverse of {@link #text}. */
    static TableName parse(String text) {
        String[] parts = text.split(" ", 4);
        return new TableName(parts[1], parts[2], parts[3], parts[0]);
    }

    static String ownerOf(String storeIdentity) {
        return HexFormat.of()
                .formatHex(KeyEncoding.sha256(storeIdentity.getBytes(StandardCharsets.UTF_8)), 0, OWNER_BYTES);
    }

    TableName withOwner(String newOwner) {
        return new TableName(view, fingerprint, entityType, newOwner);
    }

    /** Returns the table for a history of the store. A restore thus replaces rows that may show lost writes. */
    TableName inHistory(long history) {
        String suffix = history == 0 ? "" : "@" + Long.toHexString(history);
        return new TableName(view, definitionFingerprint() + suffix, entityType, owner);
    }

    private String definitionFingerprint() {
        return fingerprint.split("@", 2)[0];
    }

    /** Returns whether a member's role is that of some table. */
    public static boolean isRole(String role) {
        return role.startsWith(ROLE_PREFIX);
    }

    /** Returns the name in the store. */
    public String text() {
        return String.join(" ", owner, view, fingerprint, entityType);
    }

    /** Returns the role of the members that declare this table. */
    public String role() {
        return ROLE_PREFIX + definitionFingerprint();
    }
}
