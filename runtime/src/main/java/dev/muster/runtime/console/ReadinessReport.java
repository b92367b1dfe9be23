package dev.muster.runtime.console;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.feature.ConsoleSection;
import java.util.List;

/**
 * The members that report a fault of their own, which the probes of other members do not reveal.
 *
 * @param unready the members that are not ready or have no lease
 * @param missing the members that did not report
 */
record ReadinessReport(List<Unready> unready, List<String> missing) implements ConsoleSection {
    /** One member. Its {@code /ready} shows the same details without a token. */
    record Unready(String address, boolean hasLease, List<String> faults) {}

    static ReadinessReport of(JsonNode response) {
        return new ReadinessReport(
                response.path("rows")
                        .valueStream()
                        .map(row -> new Unready(
                                row.path("member").asText(),
                                row.path("leaseMillis").asLong() > 0,
                                row.path("failing").findValuesAsText("detail")))
                        .filter(member -> !member.hasLease() || !member.faults().isEmpty())
                        .toList(),
                response.path("missing").findValuesAsText("member"));
    }

    @Override
    public ConsoleSection withoutUserData() {
        return this;
    }
}
