package dev.muster.runtime.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class RequestBodiesTest {
    private static final InetAddress PROXY = InetAddress.getLoopbackAddress();
    private static final int MIB = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(64 * MIB);
    private final RequestBodies bodies = new RequestBodies(budget);

    @Test
    void one_address_gets_most_of_the_room_but_not_all() {
        int admitted = 0;
        while (bodies.open(PROXY).tryResize(MIB)) {
            admitted++;
        }

        assertThat(admitted).isBetween(36, 40);
        assertThat(bodies.open(null).tryResize(MIB)).isTrue();
        assertThat(budget.refusals(MemoryUse.BODIES)).isEqualTo(1);
    }

    @Test
    void a_body_that_is_alone_grows_beyond_the_budget_and_leaves_room_only_for_small_ones() throws IOException {
        RequestBodies.Charge alone = bodies.open(PROXY);

        assertThat(alone.tryResize(MIB)).isTrue();
        assertThat(alone.tryResize(100 * MIB)).isTrue();

        assertThat(bodies.open(PROXY).read(new ByteArrayInputStream(new byte[3000]), MIB))
                .hasSize(3000);
        assertThat(bodies.open(PROXY).read(new ByteArrayInputStream(new byte[9000]), MIB))
                .isNull();
    }

    @Test
    void a_closed_charge_holds_nothing_and_cannot_grow() {
        RequestBodies.Charge charge = bodies.open(PROXY);
        charge.tryResize(MIB);

        charge.close();

        assertThat(charge.tryResize(MIB)).isFalse();
        assertThat(budget.usedBytes()).isZero();
    }
}
