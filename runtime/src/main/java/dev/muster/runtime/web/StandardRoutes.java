package dev.muster.runtime.web;

import dev.muster.membership.Membership;
import dev.muster.membership.downing.DecisionLogFormat;
import dev.muster.runtime.health.Metric;
import dev.muster.runtime.health.PrometheusText;
import dev.muster.runtime.health.Readiness;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The routes that every node serves: {@code /live}, {@code /ready}, {@code /metrics} and {@code /decisions}. */
public record StandardRoutes(
        BooleanSupplier hasStopped, Membership membership, Readiness readiness, Supplier<List<Metric>> metrics) {
    /** Adds the routes. Call this first, so that no application route can shadow them. */
    public void addTo(Routes routes) {
        routes.quick("/live", request -> livenessResponse());
        routes.quick(
                "/ready", request -> readinessResponse(request.query("exclude").orElse("")));
        routes.quick("/decisions", request -> WebResponse.of(200, "text/plain", formatDecisions()));
        routes.quick(
                "/metrics",
                request -> WebResponse.of(200, "text/plain; version=0.0.4", PrometheusText.of(metrics.get())));
    }

    private WebResponse livenessResponse() {
        return hasStopped.getAsBoolean()
                ? WebResponse.problem(503, "the actor system has stopped; restart the process")
                : WebResponse.json("{\"status\":\"live\"}");
    }

    /** Reports the failing checks, except those in the comma-separated list {@code excluded}. */
    private WebResponse readinessResponse(String excluded) {
        List<String> excludedChecks = List.of(excluded.split(",", -1));
        List<Readiness.Fault> faults = readiness.faults().stream()
                .filter(fault -> !excludedChecks.contains(fault.check()))
                .toList();
        if (faults.isEmpty()) {
            return WebResponse.json("{\"status\":\"ready\",\"failing\":[]}");
        }
        String document = Json.writeObject(json -> {
            json.writeStringField("status", "not ready");
            json.writeArrayFieldStart("failing");
            for (Readiness.Fault fault : faults) {
                json.writeStartObject();
                json.writeStringField("check", fault.check());
                json.writeStringField("detail", fault.detail());
                json.writeEndObject();
            }
            json.writeEndArray();
        });
        return WebResponse.of(503, "application/json", document);
    }

    /** Returns this node's downing decisions, one per line, in the format that {@code muster sbr replay} reads. */
    private String formatDecisions() {
        StringBuilder lines = new StringBuilder();
        membership
                .decisions()
                .forEach(decision ->
                        lines.append(DecisionLogFormat.format(decision)).append('\n'));
        return lines.toString();
    }
}
