package dev.muster.runtime.web;

import dev.muster.membership.downing.DecisionLogFormat;
import dev.muster.runtime.Node;
import dev.muster.runtime.health.PrometheusText;
import dev.muster.runtime.health.Readiness;
import java.util.List;

/** The routes that every node serves: {@code /live}, {@code /ready}, {@code /metrics} and {@code /decisions}. */
public final class StandardRoutes {
    private final Node node;

    public StandardRoutes(Node node) {
        this.node = node;
    }

    /** Adds the routes. Call this first, so that no application route can shadow them. */
    public void addTo(Routes routes) {
        routes.quick("/live", request -> livenessResponse());
        routes.quick(
                "/ready", request -> readinessResponse(request.query("exclude").orElse("")));
        routes.quick("/decisions", request -> WebResponse.of(200, "text/plain", formatDecisions()));
        routes.quick(
                "/metrics",
                request -> WebResponse.of(200, "text/plain; version=0.0.4", PrometheusText.of(node.metrics())));
    }

    private WebResponse livenessResponse() {
        return node.system().whenTerminated().isCompleted()
                ? WebResponse.problem(503, "the actor system has stopped; restart the process")
                : WebResponse.json("{\"status\":\"live\"}");
    }

    /** Reports the failing checks, except those in the comma-separated list {@code excluded}. */
    private WebResponse readinessResponse(String excluded) {
        List<String> excludedChecks = List.of(excluded.split(",", -1));
        List<Readiness.Fault> faults = node.readiness().faults().stream()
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
        node.membership()
                .decisions()
                .forEach(decision ->
                        lines.append(DecisionLogFormat.format(decision)).append('\n'));
        return lines.toString();
    }
}
