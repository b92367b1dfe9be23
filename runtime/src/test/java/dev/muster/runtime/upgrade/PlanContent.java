package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The line of the release contract and the protocol file that marks a plan as optional. Added by 439c92586. */
@SuppressWarnings("SameNameButDifferent") // Each entity type has its own requests.
final class PlanContent implements StoreContent {
    static final String MARK = "/// Trip has an optional plan";
    static final String REFUSAL = "Trip: its plan is an Optional in only one of the releases";

    static final class Trip extends Workflow<Trip, Optional<String>> {
        record Depart() implements Request<Trip, Void> {}

        Trip() {
            waitFor("departure", Depart.class);
        }
    }

    /** Differs from {@link Trip} only in the mark. */
    @Wire("Trip")
    static final class TripWithRequiredPlan extends Workflow<TripWithRequiredPlan, String> {
        record Depart() implements Request<TripWithRequiredPlan, Void> {}

        TripWithRequiredPlan() {
            waitFor("departure", Depart.class);
        }
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(Trip.class, Trip::new);
    }

    @Override
    public void write(Node node) {
        ask(node, Trip.class, "main", Trip.start(Optional.of("Oslo")));
    }

    static ProtocolTable protocol() {
        return ProtocolTable.of(List.of(EntityType.of(Trip.class, Trip::new)));
    }

    static void writeProtocol(Path file) throws IOException {
        Files.deleteIfExists(file);
        protocol().requireRollout(file);
    }
}
