package dev.muster.spring.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.when;

import dev.muster.crdt.BoundedCounters;
import dev.muster.crdt.Counters;
import dev.muster.crdt.Flags;
import dev.muster.crdt.Maps;
import dev.muster.crdt.Registers;
import dev.muster.crdt.Sets;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.spring.Entities;
import dev.muster.spring.test.MusterTest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

@MusterTest
@TestPropertySource(
        properties = {
            "muster.api.port=8090",
            "muster.initial-nodes=3",
            "muster.data=target/not-for-tests",
            "muster.store=postgresql",
            "spring.muster.topics.enabled=true"
        })
@Tag("real-time")
@Tag("extended")
class SliceTest {
    @MockitoBean
    private Prices prices;

    @Autowired
    private Entities<Cart> carts;

    @Autowired
    private Node node;

    @Test
    void each_entity_gets_its_own_instance_with_injected_dependencies() {
        when(prices.of("tea")).thenReturn(250L);

        carts.get("ada").await(new Cart.Add("tea"));

        assertThat(carts.get("ada").await(new Cart.Add("tea"))).isEqualTo(500L);
        assertThat(carts.get("bob").await(new Cart.Add("tea"))).isEqualTo(250L);
    }

    @Test
    void a_reference_to_a_single_entity_can_be_a_bean(@Autowired EntityRef<Cart> showcase) {
        when(prices.of("hat")).thenReturn(7L);

        assertThat(showcase.await(new Cart.Add("hat"))).isEqualTo(7L);
    }

    @Test
    void injected_replicated_data_is_backed_by_the_node(@Autowired ApplicationContext context) {
        carts.get("cy").await(new Cart.Add("jam"));

        assertThat(node.counters().get("sold-jam").value()).isEqualTo(1);
        assertThat(context.getBean(Counters.class).get("sold-jam").value()).isEqualTo(1);
        assertThat(List.of(Sets.class, Registers.class, Flags.class, Maps.class, BoundedCounters.class))
                .allSatisfy(type -> assertThat(context.getBeansOfType(type)).hasSize(1));
    }

    @Test
    void a_customizer_adds_consumers_and_coordination(@Autowired Sales sales) {
        carts.get("di").await(new Cart.Add("oil"));

        await().atMost(Duration.ofMinutes(2)).until(() -> sales.carts.contains("di"));
        assertThat(node.locks().tryAcquire("stocktaking")).isPresent();
    }

    @Test
    void a_customizer_adds_a_source_and_a_consumer_of_batches(@Autowired Sales sales) {
        sales.orders.append("flo", "rice");

        await().atMost(Duration.ofMinutes(2)).until(() -> sales.batchedCarts.contains("flo"));
    }

    @Test
    void a_property_enables_topics() {
        assertThat(node.topic("news", String.class).publish("open")).succeedsWithin(Duration.ofMinutes(2));
    }

    @Test
    void the_test_node_overrides_cluster_settings_and_keeps_the_other_settings() {
        assertThat(node.membership().members()).hasSize(1);
        assertThat(node.settings().storage().data().toString()).contains("muster-test-");
        assertThat(node.settings().hosting().shards()).isEqualTo(8);
    }

    @Test
    void the_test_node_opens_no_api_port() {
        assertThat(node.system().settings().config().getInt("muster.api.port")).isEqualTo(-1);
    }

    @Test
    void other_components_and_auto_configurations_are_left_out(@Autowired ApplicationContext context) {
        assertThat(context.getBeansOfType(Till.class)).isEmpty();
        assertThat(context.containsBean("applicationAvailability")).isFalse();
    }

    @Test
    void the_node_outlives_a_pause_of_the_context(@Autowired ConfigurableApplicationContext context) {
        context.stop();
        context.start();

        assertThat(carts.get("eve").await(new Cart.Add("nothing"))).isZero();
    }
}
