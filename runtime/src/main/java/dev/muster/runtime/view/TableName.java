package dev.muster.runtime.view;

import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.bridge.CommittedStates;
import java.util.List;

/**
 * Identifies the stored rows of one definition of a view. Releases whose definitions differ have tables of their own.
 *
 * @param fingerprint see {@link ViewDefinition#fingerprint}
 */
public record TableName(String view, String fingerprint, String entityType) {
    /** Members advertise the tables that they declare as roles with this prefix. */
    private static final String ROLE_PREFIX = MembershipView.INTERNAL_ROLE_PREFIX + "view-";

    /**
     * Returns the name of a view's table.
     *
     * @throws IllegalArgumentException if the view's entity type is not among the hosted ones
     */
    static TableName of(ViewDefinition<?> view, List<EntityType<?>> hosted, ProtocolTable protocols) {
        String type = hosted.stream()
                .filter(candidate -> candidate.type() == view.entityClass())
                .map(EntityType::name)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("the view [" + view.name() + "] lists "
                        + view.entityClass().getSimpleName()
                        + ", which this node does not host; register it with entity(...)"));
        return new TableName(
                view.name(),
                view.fingerprint(type + " " + CommittedStates.describeInterpretation(protocols, type)),
                type);
    }

    /** Is the inverse of {@link #text}. */
    static TableName parse(String text) {
        int first = text.indexOf(' ');
        int second = text.indexOf(' ', first + 1);
        return new TableName(text.substring(0, first), text.substring(first + 1, second), text.substring(second + 1));
    }

    /** Returns the name in the store. */
    public String text() {
        return view + " " + fingerprint + " " + entityType;
    }

    /** Returns the role of the members that declare this table. */
    public String role() {
        return ROLE_PREFIX + fingerprint;
    }
}
