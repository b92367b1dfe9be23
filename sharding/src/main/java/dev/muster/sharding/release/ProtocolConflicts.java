package dev.muster.sharding.release;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.schema.EntitySchema;
import dev.muster.sharding.schema.Incompatibility;
import dev.muster.sharding.schema.SchemaComparison;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;

/** Whether two releases can serve in one cluster. */
@Pure
public final class ProtocolConflicts {
    private ProtocolConflicts() {}

    /**
     * The requests and replies that both know by one name, and cannot read of each other, a sentence each. What only one of them knows is none.
     *
     * @param localLines the lines of this node's protocol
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
        SchemaComparison comparison = new SchemaComparison(writer, reader, component -> true);
        return Stream.concat(comparison.compareRequests().stream(), comparison.compareReplies().stream())
                .filter(incompatibility -> incompatibility.severity() == Incompatibility.Severity.ALL_VALUES);
    }
}
