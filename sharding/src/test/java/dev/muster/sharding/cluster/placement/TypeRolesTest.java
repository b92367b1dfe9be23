package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.swim.MembershipView;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Remember;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class TypeRolesTest {
    private static final EntityType<?> CART = EntityType.of(Cart.class, Cart::new);
    private static final EntityType<?> ALARM =
            new EntityType<>(Alarm.class, Alarm::new, EntitySettings.defaults().withRemember(Remember.ENTITIES));

    private static final class Cart extends Entity<Cart> {}

    private static final class Alarm extends Entity<Alarm> {}

    @Test
    void entity_types_round_trip_through_roles_among_unrelated_roles() {
        Set<String> roles = new TreeSet<>(TypeRoles.toRoles(List.of(CART, ALARM)));
        roles.addAll(Set.of("web", "dc-default", "muster-weight-3"));

        assertThat(TypeRoles.parse(roles)).isEqualTo(Map.of("Cart", Remember.NOTHING, "Alarm", Remember.ENTITIES));
        assertThat(TypeRoles.hostsType(roles, "Cart")).isTrue();
        assertThat(TypeRoles.hostsType(roles, "Alarm")).isTrue();
        assertThat(TypeRoles.hostsType(roles, "Car")).isFalse();
    }

    @Test
    void a_member_without_type_roles_hosts_every_type_and_one_with_the_empty_role_hosts_none() {
        assertThat(TypeRoles.hostsType(Set.of("dc-default"), "Cart")).isTrue();
        assertThat(TypeRoles.parse(Set.of("dc-default"))).isEmpty();
        assertThat(TypeRoles.hostsType(TypeRoles.toRoles(List.of()), "Cart")).isFalse();
        assertThat(TypeRoles.parse(TypeRoles.toRoles(List.of()))).isEmpty();
    }

    @Test
    void type_roles_are_not_listed_among_the_application_roles_of_a_member() {
        Set<String> roles = new TreeSet<>(TypeRoles.toRoles(List.of(CART, ALARM)));
        roles.add("web");

        assertThat(MembershipView.applicationRoles(roles)).containsExactly("web");
    }
}
