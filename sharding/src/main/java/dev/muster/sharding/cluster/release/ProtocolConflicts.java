package dev.muster.sharding.cluster.release;

import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.schema.Incompatibility;
import dev.muster.entityapi.schema.SchemaComparison;
import dev.muster.membership.wire.Pure;
import dev.muster.workflows.runner.WorkflowType;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;

/** Finds conflicts that prevent two releases from running in one cluster. */
@Pure
public final class ProtocolConflicts {
    private ProtocolConflicts() {}

    /**
     * Returns one message for each request or reply that both releases define under the same name in incompatible ways.
     * A request that only one release has is not a conflict.
     *
     * @param localLines the protocol lines of this node
     */
    public static List<String> findBetween(Collection<String> localLines, Collection<String> remoteLines) {
        SortedMap<String, EntitySchema> localSchemas = EntitySchema.parse(localLines);
        SortedMap<String, EntitySchema> remoteSchemas = EntitySchema.parse(remoteLines);
        Set<String> conflicts = new LinkedHashSet<>();
        localSchemas.forEach((name, schema) -> {
            EntitySchema other = remoteSchemas.get(name);
            if (other != null) {
                findUnreadable(other, schema).forEach(incompatibility -> conflicts.add(name + ": " + incompatibility));
                findUnreadable(schema, other).forEach(incompatibility -> conflicts.add(name + ": " + incompatibility));
            }
        });
        return List.copyOf(conflicts);
    }

    private static Stream<Incompatibility> findUnreadable(EntitySchema writer, EntitySchema reader) {
        SchemaComparison comparison =
                new SchemaComparison(writer, reader, component -> true).skipRequests(WorkflowType.PLAN_COPIES);
        return Stream.concat(comparison.compareRequests().stream(), comparison.compareReplies().stream())
                .filter(incompatibility -> incompatibility.severity() == Incompatibility.Severity.ALL_VALUES);
    }
}
