package dev.muster.runtime.web;

import dev.muster.membership.downing.DecisionText;
import dev.muster.runtime.Node;
import dev.muster.runtime.health.PrometheusText;
import dev.muster.runtime.health.Readiness;
import java.util.List;

/** The paths that every node serves: {@code /live}, {@code /ready}, {@code /metrics}, {@code /decisions}. */
public final class StandardRoutes {
    private final Node node;

    public StandardRoutes(Node node) {
        this.node = node;
    }

    /** Adds the paths; they come first, so that no route of the user hides them. */
    public void addTo(Routes routes) {
        routes.quick("/live", request -> live());
        routes.quick("/ready", request -> ready());
        routes.quick("/decisions", request -> WebResponse.of(200, "text/plain", decisions()));
        routes.quick(
                "/metrics",
                request -> WebResponse.of(200, "text/plain; version=0.0.4", PrometheusText.of(node.metrics())));
    }

    private WebResponse live() {
        return node.system().whenTerminated().isCompleted()
                ? WebResponse.problem(503, "the actor system has stopped; restart the process")
                : WebResponse.json("{\"status\":\"live\"}");
    }

    private WebResponse ready() {
        List<Readiness.Fault> faults = node.readiness().faults();
        if (faults.isEmpty()) {
            return WebResponse.json("{\"status\":\"ready\",\"failing\":[]}");
        }
        String document = Json.object(json -> {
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

    /** Whom this node has downed, in lines that {@code muster sbr replay} reads. */
    private String decisions() {
        StringBuilder lines = new StringBuilder();
        node.membership()
                .decisions()
                .forEach(decision -> lines.append(DecisionText.write(decision)).append('\n'));
        return lines.toString();
    }
}
