package dev.muster.runtime.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnsentResponsesTest {
    private static final InetAddress CLIENT = InetAddress.getLoopbackAddress();
    private static final int MIB = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(16 * MIB);
    private final List<String> disconnected = new ArrayList<>();
    private long nowNanos;
    private final UnsentResponses unsent = new UnsentResponses(budget, () -> nowNanos);

    @Test
    void beyond_the_share_the_oldest_client_is_disconnected_once_it_has_stalled() {
        charge("first", 3);
        charge("second", 3);
        charge("third", 3);
        assertThat(disconnected).isEmpty();

        nowNanos += UnsentResponses.GRACE_NANOS;
        unsent.reclaim();

        assertThat(disconnected).containsExactly("first");
    }

    @Test
    void beyond_the_ceiling_the_oldest_client_is_disconnected_at_once_but_never_the_only_one() {
        charge("first", 40);
        assertThat(disconnected).isEmpty();

        charge("second", 40);

        assertThat(disconnected).containsExactly("first");
    }

    @Test
    void a_spared_reader_is_disconnected_only_when_it_stops_advancing() {
        UnsentResponses.Charge reading = unsent.chargeSparingReader(40 * MIB, () -> disconnected.add("reading"));
        unsent.chargeSparingReader(40 * MIB, () -> disconnected.add("stalled"));

        nowNanos += UnsentResponses.GRACE_NANOS;
        reading.onProgress();
        unsent.reclaim();

        assertThat(disconnected).containsExactly("stalled");
    }

    @Test
    void spared_readers_do_not_push_other_responses_over_the_ceiling() {
        unsent.chargeSparingReader(40 * MIB, () -> disconnected.add("reader"));

        charge("first", 1);
        charge("second", 1);

        assertThat(disconnected).isEmpty();
    }

    @Test
    void only_an_address_with_unread_responses_is_refused_and_only_until_they_are_released() throws Exception {
        UnsentResponses.Charge charge = charge("first", 40);
        assertThat(unsent.admits(CLIENT)).isFalse();
        assertThat(unsent.admits(InetAddress.getByAddress(new byte[] {127, 0, 0, 2})))
                .isTrue();

        charge.release();
        charge.release();

        assertThat(unsent.admits(CLIENT)).isTrue();
        assertThat(budget.usedBytes()).isZero();
    }

    private UnsentResponses.Charge charge(String client, int mebibytes) {
        return unsent.charge(CLIENT, (long) mebibytes * MIB, () -> disconnected.add(client));
    }
}
