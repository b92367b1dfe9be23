package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class ReleaseRolesTest {
    @Test
    void a_member_without_known_roles_is_not_mistaken_for_the_first_muster_version() {
        assertThat(ReleaseRoles.predatesProtocolRole(Set.of())).isFalse();
        assertThat(ReleaseRoles.predatesProtocolRole(Set.of("dc-default", ReleaseRoles.protocolRole("2a"))))
                .isFalse();
        assertThat(ReleaseRoles.predatesProtocolRole(Set.of("dc-default", "web")))
                .isTrue();
    }
}
