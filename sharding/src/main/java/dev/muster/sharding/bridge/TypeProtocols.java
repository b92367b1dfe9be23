package dev.muster.sharding.bridge;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entityapi.protocol.ProcessType;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.spi.Protocols;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.cluster.release.PlanOptionality;
import dev.muster.sharding.cluster.release.RolloutCheck;
import dev.muster.workflows.runner.WorkflowDefinition;
import dev.muster.workflows.runner.WorkflowType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The protocols of an application's entity types. This is the implementation of {@link ProtocolTable}. Immutable. */
public final class TypeProtocols implements Protocols {
    private final Map<String, TypeProtocol> types = new LinkedHashMap<>();
    private final Set<String> typesWithRetention;

    /** See {@link ProtocolTable#of}. */
    public TypeProtocols(List<EntityType<?>> entityTypes) {
        this.typesWithRetention = findTypesWithRetention(entityTypes);
        Map<String, RateLimit> limits = new HashMap<>();
        List<IllegalArgumentException> refusals = new ArrayList<>();
        for (EntityType<?> type : entityTypes) {
            try {
                add(type, limits);
            } catch (IllegalArgumentException refusal) {
                refusals.add(refusal);
            }
        }
        if (!refusals.isEmpty()) {
            throw combine(refusals);
        }
    }

    private void add(EntityType<?> type, Map<String, RateLimit> limits) {
        EntityBehavior probe = instantiate(type);
        probe.handlers().resolveSupertypes();
        requireOneRateEach(probe.handlers().callLimits(), type, limits);
        TypeProtocol protocol = new TypeProtocol(
                type.type(),
                probe.handledRequestTypes(),
                probe.handlers().queryTypes(),
                probe.upcasts(),
                processOf(type, limits));
        if (types.putIfAbsent(protocol.name(), protocol) != null) {
            throw new IllegalArgumentException(
                    "two entity types have the name " + protocol.name() + "; rename one of them with @Wire");
        }
    }

    /** A line that several refusals share, such as the list of supported types, appears once, in its last place. */
    private static IllegalArgumentException combine(List<IllegalArgumentException> refusals) {
        if (refusals.size() == 1) {
            return refusals.get(0);
        }
        Set<String> lines = new LinkedHashSet<>();
        refusals.stream()
                .flatMap(refusal -> String.valueOf(refusal.getMessage()).lines())
                .forEach(line -> {
                    lines.remove(line);
                    lines.add(line);
                });
        IllegalArgumentException combined = new IllegalArgumentException(String.join("\n", lines));
        refusals.stream()
                .flatMap(refusal -> Stream.ofNullable(refusal.getCause()))
                .forEach(combined::addSuppressed);
        return combined;
    }

    /** Returns the names of the types whose settings delete old events. */
    public static Set<String> findTypesWithRetention(List<EntityType<?>> entityTypes) {
        return entityTypes.stream()
                .filter(type -> type.settings().snapshots().keptEvents() < Long.MAX_VALUE)
                .map(EntityType::name)
                .collect(Collectors.toSet());
    }

    public TypeProtocol get(String name) {
        TypeProtocol protocol = types.get(name);
        if (protocol == null) {
            throw new IllegalArgumentException("no entity type has the name [" + name + "]");
        }
        return protocol;
    }

    /** Combines the code hashes of the event-sourced types; empty if there is no such type. */
    Optional<Long> applyCodeHash() {
        return types.values().stream()
                .filter(TypeProtocol::isEventSourced)
                .map(type -> type.snapshotSchema().code().hash())
                .reduce(Long::sum);
    }

    @Override
    public List<String> protocolLines() {
        return types.values().stream()
                .flatMap(type -> type.protocolLines().stream())
                .sorted()
                .toList();
    }

    @Override
    public List<String> schemaLines() {
        return types.values().stream()
                .flatMap(type -> Stream.concat(
                        Stream.of(type.schema().lines(), type.schema().numberMarks(), type.protobufLines())
                                .flatMap(List::stream),
                        type.isEventSourced()
                                ? Stream.of(retentionLine(type.name(), typesWithRetention.contains(type.name())))
                                : PlanOptionality.markOf(type).stream()))
                .sorted()
                .toList();
    }

    @Override
    public boolean lacksBaseline(List<String> baseline) {
        return EntitySchema.parse(baseline).isEmpty() && !types.isEmpty();
    }

    @Override
    public List<String> findRolloutProblems(List<String> baseline) {
        return RolloutCheck.findRolloutProblems(
                baseline,
                types.values(),
                name -> baseline.contains(retentionLine(name, true))
                        || (typesWithRetention.contains(name) && !baseline.contains(retentionLine(name, false))));
    }

    @Override
    public List<String> findRollbackProblems(List<String> baseline) {
        return RolloutCheck.findRollbackProblems(
                baseline,
                types.values(),
                name -> baseline.contains(retentionLine(name, true)) || typesWithRetention.contains(name));
    }

    private static String retentionLine(String typeName, boolean deletesEvents) {
        return typeName + (deletesEvents ? " deletes old events" : " keeps all events");
    }

    private static @Nullable ProcessType processOf(EntityType<?> type, Map<String, RateLimit> limits) {
        if (!Workflow.class.isAssignableFrom(type.type())) {
            return null;
        }
        WorkflowDefinition<?> definition =
                EntityTypeAccess.definitionOf((Workflow<?, ?>) type.factory().get());
        try {
            definition.validate();
        } catch (IllegalStateException invalid) {
            throw new IllegalArgumentException(invalid.getMessage(), invalid);
        }
        requireOneRateEach(definition.limits(), type, limits);
        definition.warnAboutUndeclaredRetries();
        return new WorkflowType(type.type(), definition.stepNames(), definition.longestBackoff());
    }

    private static void requireOneRateEach(
            List<RateLimit> declared, EntityType<?> type, Map<String, RateLimit> limits) {
        for (RateLimit limit : declared) {
            RateLimit first = limits.computeIfAbsent(limit.name(), name -> limit);
            if (!first.equals(limit)) {
                throw new IllegalArgumentException("the rate limit [" + limit.name() + "] is declared with "
                        + first.calls() + " calls in " + first.period() + ", and in "
                        + type.type().getSimpleName() + " with " + limit.calls() + " calls in " + limit.period()
                        + "; declare it once, as a constant, or use two names");
            }
        }
    }

    private static EntityBehavior instantiate(EntityType<?> type) {
        try {
            return EntityTypeAccess.newBehavior(type);
        } catch (Exception failure) { // Kotlin code can throw checked exceptions without declaring them.
            throw new IllegalArgumentException(
                    "the constructor of " + type.type().getSimpleName() + " failed: " + failure.getMessage(), failure);
        }
    }

    /** Returns whether two protocol tables both have types besides Muster's own, and share none of those. */
    public static boolean areUnrelated(List<String> lines, List<String> otherLines) {
        List<String> types = applicationTypesOf(lines);
        List<String> otherTypes = applicationTypesOf(otherLines);
        return !types.isEmpty() && !otherTypes.isEmpty() && Collections.disjoint(types, otherTypes);
    }

    private static List<String> applicationTypesOf(List<String> lines) {
        return EntitySchema.parse(lines).keySet().stream()
                .filter(name -> !name.startsWith("muster-"))
                .toList();
    }
}
