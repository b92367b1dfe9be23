package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HostRolesTest {
    @ParameterizedTest(name = "weight {0}, zone ''{1}''")
    @CsvSource({"1, ''", "3, ''", "1, eu-1a", "100, eu_1.a"})
    void weight_and_zone_round_trip_through_roles(int weight, String zone) {
        PlacementHost host = new PlacementHost("a:1", weight, zone);

        assertThat(HostRoles.parse("a:1", HostRoles.toRoles(host))).isEqualTo(host);
    }

    @Test
    void defaults_need_no_role_and_unrelated_roles_are_ignored() {
        assertThat(HostRoles.toRoles(PlacementHost.at("a:1"))).isEmpty();
        assertThat(HostRoles.toRoles(new PlacementHost("a:1", 3, "eu-1a")))
                .containsExactly("muster-weight-3", "muster-zone-eu-1a");
        assertThat(HostRoles.parse("a:1", Set.of("dc-default", "muster", "weight-3")))
                .isEqualTo(PlacementHost.at("a:1"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "muster-weight-2 muster-weight-3 | at most one role muster-weight-, had [muster-weight-2, muster-weight-3]",
                "muster-zone-a muster-zone-b | at most one role muster-zone-, had [muster-zone-a, muster-zone-b]",
                "muster-weight-0 | a number between 1 and 100, was muster-weight-0",
                "muster-weight- | a number between 1 and 100, was muster-weight-",
                "muster-weight-101 | weight must be between 1 and 100, was 101",
                "muster-zone-a/b | zone must be at most 64 letters, digits, dots, dashes or underscores, was 'a/b'"
            })
    void rejects_contradictory_or_invalid_roles(String roles, String message) {
        assertThatThrownBy(() -> HostRoles.parse("a:1", List.of(roles.split(" "))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }
}
