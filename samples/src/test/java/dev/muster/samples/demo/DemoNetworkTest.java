package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.Attachment;
import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.faults.link.LinkState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class DemoNetworkTest {
    private final Noted noted = new Noted();
    private final DemoNetwork network = DemoNetwork.of(noted);

    @Test
    void isolate_cuts_both_directions_and_heal_restores_them() throws Exception {
        for (String name : List.of("n1", "n2", "n3")) {
            network.attach(name);
        }

        network.isolate("n2");

        assertThat(network.isPartitioned()).isTrue();
        assertThat(noted.cut).extracting(Direction::toString).containsExactly("n1>n2", "n2>n1", "n2>n3", "n3>n2");

        network.heal();

        assertThat(network.isPartitioned()).isFalse();
        assertThat(noted.cut).isEmpty();
    }

    @Test
    void a_node_attached_during_a_partition_joins_the_majority_side() throws Exception {
        network.attach("n1");
        network.attach("n2");
        network.isolate("n1");

        network.attach("n3");
        network.attach("n1");

        assertThat(noted.cut).extracting(Direction::toString).containsExactly("n1>n2", "n1>n3", "n2>n1", "n3>n1");
        network.heal();
        assertThat(noted.cut).isEmpty();
    }

    @Test
    void a_partition_that_fails_halfway_is_reported_and_can_be_healed() throws Exception {
        for (String name : List.of("n1", "n2", "n3")) {
            network.attach(name);
        }
        noted.refused = new Direction("n3", "n2");

        assertThatThrownBy(() -> network.isolate("n2"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("Failed to change the link between n2 and n3: no more rules");
        assertThat(noted.cut).isNotEmpty();
        noted.refused = null;
        network.heal();

        assertThat(noted.cut).isEmpty();
    }

    @Test
    void closing_the_demo_network_closes_the_underlying_network() {
        network.close();

        assertThat(noted.isClosed).isTrue();
    }

    @Test
    void plain_loopback_has_no_attachments_and_cannot_be_partitioned() throws Exception {
        try (DemoNetwork none = DemoNetwork.open(DemoNetwork.Mode.NONE)) {
            assertThat(none.attach("n1")).isEmpty();
            assertThat(none.unavailableReason()).contains("the demo was started with --network none");
            assertThatThrownBy(() -> none.isolate("n1"))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessage("Partitions are unavailable on this machine: the demo was started with --network none");
        }
    }

    @Test
    void nodes_that_are_cut_off_form_one_side() throws Exception {
        for (String name : List.of("n1", "n2", "n3")) {
            network.attach(name);
        }

        network.isolate("n2");
        network.isolate("n3");

        assertThat(noted.cut).extracting(Direction::toString).containsExactly("n1>n2", "n1>n3", "n2>n1", "n3>n1");
    }

    /** A fake network that records which directions are cut. */
    private static final class Noted implements FaultyNetwork {
        private final SortedSet<Direction> cut = new TreeSet<>();
        private @Nullable Direction refused;
        private boolean isClosed;

        @Override
        public NetworkMode mode() {
            return NetworkMode.FILTER;
        }

        @Override
        public Optional<String> cannot(FaultKind kind) {
            return Optional.empty();
        }

        @Override
        public Attachment attach(String name) {
            return new Attachment("127.0.0.1", 1, "127.0.0.1", 1, List.of());
        }

        @Override
        public void set(Direction direction, LinkState state) {
            if (direction.equals(refused)) {
                throw new UncheckedIOException("cannot set " + direction, new IOException("no more rules"));
            }
            if (state.isCut()) {
                cut.add(direction);
            } else {
                cut.remove(direction);
            }
        }

        @Override
        public void reset(String one, String other) {}

        @Override
        public String describe() {
            return cut.toString();
        }

        @Override
        public void close() {
            isClosed = true;
        }
    }
}
