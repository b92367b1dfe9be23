package dev.muster.sharding.cluster.release;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.schema.Incompatibility;
import dev.muster.entityapi.schema.ProtobufSchema;
import dev.muster.entityapi.schema.SchemaComparison;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.workflows.runner.WorkflowType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Checks whether a cluster can be moved from one release to another, one node at a time. */
public final class RolloutCheck {
    private static final String DELETED_EVENTS = ": it deletes old events, and ";

    private RolloutCheck() {}

    /**
     * Returns one message for each reason why the release with these protocols cannot be rolled out over the previous
     * one.
     *
     * @param previousLines the protocol lines of the previous release
     * @param deletesEvents tests whether old events of a type may be deleted, so that its snapshots are data
     */
    public static List<String> findRolloutProblems(
            Collection<String> previousLines, Collection<TypeProtocol> protocols, Predicate<String> deletesEvents) {
        SortedMap<String, EntitySchema> previousSchemas = EntitySchema.parse(previousLines);
        Set<String> problems = new LinkedHashSet<>(toContract(previousSchemas).findDataLosses(protocols));
        for (TypeProtocol protocol : protocols) {
            EntitySchema previous = previousSchemas.get(protocol.name());
            if (previous != null) {
                PlanOptionality.findChange(previousLines, protocol).ifPresent(problems::add);
                ProtobufSchema.Differences protobuf = ReleaseContract.compareProtobuf(protocol, previousLines);
                problems.addAll(protobuf.conflicts());
                protobuf.unknownInStored()
                        .forEach(field -> problems.add(ReleaseContract.describeRemovedField(protocol, field)));
                SchemaComparison previousToCurrent = new SchemaComparison(
                                previous, protocol.schema(), protocol.explicitNames()::contains)
                        .skipRequests(WorkflowType.PLAN_COPIES);
                SchemaComparison currentToPrevious = new SchemaComparison(protocol.schema(), previous, name -> true)
                        .skipRequests(WorkflowType.PLAN_COPIES);
                List<Incompatibility> incompatibilities = new ArrayList<>(previousToCurrent.compareRequests());
                incompatibilities.addAll(previousToCurrent.compareReplies());
                currentToPrevious.compareReplies().stream()
                        .filter(incompatibility ->
                                incompatibility.severity() != Incompatibility.Severity.NUMERIC_NARROWING)
                        .forEach(incompatibilities::add);
                currentToPrevious.compareRequests().stream()
                        .filter(incompatibility -> incompatibility.severity() == Incompatibility.Severity.ALL_VALUES)
                        .forEach(incompatibilities::add);
                incompatibilities.forEach(incompatibility -> problems.add(protocol.name() + ": " + incompatibility));
                problems.addAll(findPartialReplies(previous, protocol));
                if (deletesEvents.test(protocol.name())) {
                    findLostSnapshots(protocol, previous, false)
                            .forEach(loss -> problems.add(protocol.name() + DELETED_EVENTS + loss));
                }
            }
        }
        return List.copyOf(problems);
    }

    /** Returns one message for each component whose values would make the callers of one release fail during the rollout. */
    private static List<String> findPartialReplies(EntitySchema previous, TypeProtocol protocol) {
        EntitySchema current = protocol.schema();
        List<String> problems = new ArrayList<>();
        for (UnreadComponent added : findUnreadInReplies(current, previous, protocol)) {
            problems.add(describePartialReply(current, added, "the previous")
                    + "if they may erase it, write @Wire(expendable = \"" + added.name() + "\") on "
                    + added.recordName()
                    + "; to accept these failures during the rollout, write @Wire(\"" + added.name() + "\") before it");
        }
        for (UnreadComponent removed : findUnreadInReplies(previous, current, protocol)) {
            problems.add(
                    describePartialReply(current, removed, "this") + "to give up its values, " + removed.dropRemedy());
        }
        return problems;
    }

    private static List<UnreadComponent> findUnreadInReplies(
            EntitySchema writer, EntitySchema reader, TypeProtocol protocol) {
        return new SchemaComparison(writer, reader, name -> true).findUnreadInWritableReplies(protocol::canWriteBack);
    }

    private static String describePartialReply(EntitySchema type, UnreadComponent component, String release) {
        return type.typeName() + ": callers on " + release + " release fail if a reply has a value in the component "
                + component.name() + " of " + component.recordName()
                + ", because they lack it and can send that record back; ";
    }

    /**
     * Returns one message for each new event or state version that the previous release cannot read and that has no
     * downcast.
     */
    static List<String> findMissingDowncasts(EntitySchema previous, TypeProtocol protocol) {
        return protocol.findVersionsWithoutDowncast(previous).stream()
                .map(name -> protocol.name() + ": members of the previous release cannot read the new version of "
                        + name
                        + (protocol.isEventSourced()
                                ? ", so an entity that stores it needs this release"
                                : ", so it cannot be stored until the rollout is over")
                        + "; declare downcast(...) or downcastState(...) to store it in the old version until then")
                .toList();
    }

    /**
     * Returns one message for each kind of data that this release stores after the rollout and that the previous
     * release could not read.
     */
    public static List<String> findRollbackProblems(
            Collection<String> previousLines, Collection<TypeProtocol> protocols, Predicate<String> deletesEvents) {
        SortedMap<String, EntitySchema> previousSchemas = EntitySchema.parse(previousLines);
        Set<String> problems = new LinkedHashSet<>();
        for (TypeProtocol protocol : protocols) {
            EntitySchema previous = previousSchemas.get(protocol.name());
            if (previous != null) {
                PlanOptionality.findChange(previousLines, protocol).ifPresent(problems::add);
                new SchemaComparison(protocol.schema(), previous, name -> true)
                        .compareStoredData()
                        .forEach(incompatibility ->
                                problems.add(protocol.name() + ": " + incompatibility.description()));
                if (deletesEvents.test(protocol.name())) {
                    findLostSnapshots(protocol, previous, true)
                            .forEach(loss -> problems.add(protocol.name() + DELETED_EVENTS + loss.description()));
                }
            }
        }
        return List.copyOf(problems);
    }

    private static Stream<Incompatibility> findLostSnapshots(
            TypeProtocol protocol, EntitySchema previous, boolean isRollback) {
        EntitySchema older = previous;
        EntitySchema newer = protocol.schema();
        if (protocol.isEventSourced() && !previous.isExact()) {
            List<String> unchanged = protocol.snapshotSchema().findUnchangedLines(newer, older);
            older = older.withoutNamesakesOf(unchanged);
            newer = newer.withoutNamesakesOf(unchanged);
        }
        return new SchemaComparison(isRollback ? newer : older, isRollback ? older : newer, name -> false)
                .findRisksInSnapshots().stream()
                        .filter(risk -> risk.kind() != DataRisk.Kind.UNLIKELY)
                        .map(DataRisk::incompatibility);
    }

    private static ReleaseContract toContract(SortedMap<String, EntitySchema> types) {
        SortedMap<String, ReleaseContract.TypeContract> typeContracts = new TreeMap<>();
        types.forEach((name, schema) -> {
            if (schema.isPersistent()) {
                typeContracts.put(name, new ReleaseContract.TypeContract(schema.lines(), schema.numberMarks()));
            }
        });
        return new ReleaseContract(typeContracts);
    }
}
