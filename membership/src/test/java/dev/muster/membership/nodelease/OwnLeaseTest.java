package dev.muster.membership.nodelease;

import static dev.muster.membership.resolver.DowningHarness.A;
import static dev.muster.membership.resolver.DowningHarness.B;
import static dev.muster.membership.resolver.DowningHarness.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.nodelease.LeaseHolder.OwnLease;
import org.junit.jupiter.api.Test;

class OwnLeaseTest {
    @Test
    void the_newest_renewal_with_a_quorum_counts_and_a_late_grant_of_an_older_one_does_not() {
        OwnLease lease = new OwnLease(100, 0);
        lease.onRenewalSent(10, 1, A);
        lease.onRenewalSent(20, 2, A);
        lease.onRenewalSent(30, 3, A);
        lease.onGrant(2, B);

        assertThat(lease.extendFromNewestQuorum(granters -> granters.size() == 2))
                .isTrue();
        lease.onGrant(1, B);
        assertThat(lease.extendFromNewestQuorum(granters -> granters.size() == 2))
                .isFalse();

        assertThat(lease.expiryNanos()).isEqualTo(120);
        lease.onGrant(3, C);
        assertThat(lease.extendFromNewestQuorum(granters -> granters.size() == 2))
                .isTrue();
        assertThat(lease.expiryNanos()).isEqualTo(130);
    }

    @Test
    void a_late_grant_does_not_revive_a_dropped_lease() {
        OwnLease lease = new OwnLease(100, 0);
        lease.onRenewalSent(10, 1, A);
        lease.extendUntil(110);

        lease.drop(50);
        lease.onGrant(1, B);

        assertThat(lease.extendFromNewestQuorum(granters -> true)).isFalse();
        assertThat(lease.isValid(50)).isFalse();
    }
}
