package dev.muster.testkit.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.Attachment;
import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.faults.link.LinkState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NetworkChoiceTest {
    private static final List<NetworkMode> ANY = List.of(NetworkMode.values());

    private final Small machine = new Small();

    @Test
    void selects_the_first_available_network() {
        machine.has = EnumSet.of(NetworkMode.PROXY, NetworkMode.FILTER);

        assertThat(chosen(ANY, Set.of(FaultKind.PARTITION))).isEqualTo(NetworkMode.PROXY);
    }

    @Test
    void closes_a_network_that_lacks_a_required_fault_and_tries_the_next() {
        machine.has = EnumSet.allOf(NetworkMode.class);
        machine.cannotLose = EnumSet.of(NetworkMode.NAMESPACES);

        assertThat(chosen(ANY, Set.of(FaultKind.LOSS))).isEqualTo(NetworkMode.NFTABLES);
        assertThat(machine.open).containsExactly(NetworkMode.NFTABLES);
    }

    @Test
    void reports_the_reason_for_each_mode_when_none_is_suitable() {
        machine.has = EnumSet.of(NetworkMode.PROXY, NetworkMode.NFTABLES);
        machine.cannotLose = EnumSet.of(NetworkMode.PROXY);
        machine.refuses = EnumSet.of(NetworkMode.NFTABLES);

        NetworkChoice choice = NetworkChoice.select(
                List.of(NetworkMode.NAMESPACES, NetworkMode.NFTABLES, NetworkMode.PROXY),
                EnumSet.of(FaultKind.LOSS),
                machine);

        assertThat(((NetworkChoice.Unavailable) choice).message(EnumSet.of(FaultKind.LOSS)))
                .isEqualTo("no network mode on this machine supports the declared faults [LOSS]: namespaces: it "
                        + "is not installed; nftables: it could not be set up: no more room; proxy: it does "
                        + "not support LOSS, because streams lose nothing; filter: it was not requested");
        assertThat(machine.open).isEmpty();
    }

    @Test
    void the_user_may_request_one_of_the_modes_that_the_test_allows() {
        List<NetworkMode> rooted = List.of(NetworkMode.NAMESPACES, NetworkMode.NFTABLES);

        assertThat(NetworkChoice.candidateModes(List.of(), "auto")).isEqualTo(ANY);
        assertThat(NetworkChoice.candidateModes(rooted, "auto")).isEqualTo(rooted);
        assertThat(NetworkChoice.candidateModes(rooted, "Nftables")).containsExactly(NetworkMode.NFTABLES);
        assertThat(NetworkChoice.candidateModes(rooted, "proxy")).isEmpty();
        assertThatThrownBy(() -> NetworkChoice.candidateModes(rooted, "tokenring"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("cluster.network must be auto, namespaces, nftables, proxy or filter, was 'tokenring'");
    }

    private NetworkMode chosen(List<NetworkMode> asked, Set<FaultKind> kinds) {
        return ((NetworkChoice.Selected) NetworkChoice.select(asked, kinds, machine))
                .network()
                .mode();
    }

    /** A stub provider whose networks do nothing. */
    private static final class Small implements NetworkChoice.NetworkProvider {
        private final List<NetworkMode> open = new ArrayList<>();
        private Set<NetworkMode> has = Set.of();
        private Set<NetworkMode> cannotLose = Set.of();
        private Set<NetworkMode> refuses = Set.of();

        @Override
        public Optional<String> unavailableReason(NetworkMode mode) {
            return has.contains(mode) ? Optional.empty() : Optional.of("it is not installed");
        }

        @Override
        public FaultyNetwork open(NetworkMode mode) throws IOException {
            if (refuses.contains(mode)) {
                throw new IOException("no more room");
            }
            open.add(mode);
            return new Idle(mode, this);
        }
    }

    private record Idle(NetworkMode mode, Small machine) implements FaultyNetwork {
        @Override
        public Optional<String> cannot(FaultKind kind) {
            return kind == FaultKind.LOSS && machine.cannotLose.contains(mode)
                    ? Optional.of("streams lose nothing")
                    : Optional.empty();
        }

        @Override
        public Attachment attach(String name) {
            return new Attachment("127.0.0.1", 1, "127.0.0.1", 1, List.of());
        }

        @Override
        public void set(Direction direction, LinkState state) {
            throw new AssertionError("nothing is to be set");
        }

        @Override
        public void reset(String one, String other) {
            throw new AssertionError("nothing is to be reset");
        }

        @Override
        public String describe() {
            return "idle";
        }

        @Override
        public void close() {
            machine.open.remove(mode);
        }
    }
}
