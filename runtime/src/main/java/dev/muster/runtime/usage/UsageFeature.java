package dev.muster.runtime.usage;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.runtime.admin.AdminJson;
import dev.muster.runtime.admin.MemberQueryClient;
import dev.muster.runtime.admin.MemberQueryClient.QueryResult;
import dev.muster.runtime.feature.MetricList;
import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.sharding.bridge.MemoryUsage;
import dev.muster.sharding.bridge.WorkProfile;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Gives {@code muster ctl}, the console and the metrics the same figures about memory and time. */
public final class UsageFeature implements NodeFeature {
    @Override
    public void open(NodeServices node, NodeHooks hooks) {
        SharedProfiler profiler = new SharedProfiler(node.system());
        hooks.memberQueries()
                .put(
                        "memory",
                        query -> CompletableFuture.completedFuture(concat(
                                MemoryUsage.byType(node.system()),
                                MemoryUsage.largest(node.system(), UsageReport.MAX_ENTITIES))));
        hooks.memberQueries()
                .put(
                        "slow",
                        query -> profiler.profile()
                                .thenApply(profile ->
                                        concat(profile.byType(), profile.slowest(UsageReport.MAX_ENTITIES))));
        addReport(node, hooks, "memory", row -> row.path("bytes").asDouble());
        addReport(node, hooks, "slow", UsageFeature::slownessOf);
        hooks.metrics().add(metrics -> addMetrics(node, metrics));
    }

    private static List<? extends Record> concat(List<? extends Record> types, List<? extends Record> entities) {
        return Stream.<Record>concat(types.stream(), entities.stream()).toList();
    }

    private static double slownessOf(JsonNode row) {
        return row.has("id")
                ? row.path("queued").asDouble() + sum(row, "handlerPercent", "storePercent") / 100
                : sum(row, "queuedMillis", "handlerMillis", "storeMillis");
    }

    private static double sum(JsonNode row, String... fields) {
        return Stream.of(fields)
                .mapToDouble(field -> row.path(field).asDouble())
                .sum();
    }

    private static void addReport(NodeServices node, NodeHooks hooks, String name, ToDoubleFunction<JsonNode> rank) {
        Supplier<UsageReport> report = () -> {
            QueryResult result = new MemberQueryClient(node.system())
                    .queryAll(AdminJson.newObject().put("ask", name));
            return UsageReport.of(result, rank);
        };
        hooks.adminReads().put("/muster/" + name, request -> report.get());
        hooks.consoleReports().put(name, report::get);
    }

    private static void addMetrics(NodeServices node, MetricList metrics) {
        EntityMemory memory = EntityMemory.of(node.system());
        List<MemoryUsage.OfType> sizes = MemoryUsage.byType(node.system());
        metrics.add(
                "muster_entity_memory_limit_bytes",
                "Estimated size beyond which entities are evicted.",
                memory.limitBytes());
        metrics.add(
                "muster_entity_memory_refusals_total",
                "Requests refused because no entity could be evicted.",
                memory.refusals());
        metrics.add(
                "muster_entity_memory_bytes",
                "Estimated size of the entities in memory.",
                "type",
                byType(node, sizes, MemoryUsage.OfType::type, MemoryUsage.OfType::bytes));
        metrics.add(
                "muster_entity_memory_entities",
                "Entities in memory.",
                "type",
                byType(node, sizes, MemoryUsage.OfType::type, MemoryUsage.OfType::entities));
        List<WorkProfile.Load> loads = WorkProfile.currentLoad(node.system());
        metrics.add(
                "muster_entity_work_queued",
                "Requests that wait for their turn.",
                "type",
                byType(node, loads, WorkProfile.Load::type, WorkProfile.Load::queued));
        metrics.add(
                "muster_entity_work_in_handler",
                "Entities whose code is running.",
                "type",
                byType(node, loads, WorkProfile.Load::type, WorkProfile.Load::inHandler));
        metrics.add(
                "muster_entity_work_in_store",
                "Entities that wait for the store.",
                "type",
                byType(node, loads, WorkProfile.Load::type, WorkProfile.Load::inStore));
    }

    private static <R> Map<String, Double> byType(
            NodeServices node, List<R> rows, Function<R, String> type, ToDoubleFunction<R> value) {
        Map<String, Double> values = new TreeMap<>();
        node.types().forEach(known -> values.put(known.name(), 0.0));
        rows.forEach(row -> values.put(type.apply(row), value.applyAsDouble(row)));
        return values;
    }
}
