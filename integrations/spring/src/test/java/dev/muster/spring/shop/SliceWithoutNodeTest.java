package dev.muster.spring.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.mockito.Mockito.when;

import dev.muster.crdt.Counters;
import dev.muster.crdt.Flags;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.spring.Entities;
import dev.muster.spring.test.MusterTest;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mockito.Answers;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Scope;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

@MusterTest(startNode = false)
@Import(SliceWithoutNodeTest.Promotion.class)
@Tag("extended")
class SliceWithoutNodeTest {
    @MockitoBean
    private Prices prices;

    @MockitoBean(answers = Answers.RETURNS_MOCKS)
    @SuppressWarnings("UnusedVariable") // Declaring the field is what replaces the bean.
    private Counters counters;

    @Autowired
    private Node.Builder node;

    /** Sends to carts through both kinds of injected reference, and counts its runs. */
    @Scope("prototype")
    static final class Promotion extends DurableEntity<Promotion, Long> {
        record Run(String customer) implements Request<Promotion, Void> {}

        Promotion(Entities<Cart> carts, EntityRef<Cart> showcase) {
            super(0L);
            on(
                    Run.class,
                    run -> save(state() + 1)
                            .thenSend(carts.get(run.customer()), new Cart.Add("tea"))
                            .thenSend(showcase, new Cart.Add("tea"))
                            .thenDone());
        }
    }

    @BeforeEach
    void setPrices() {
        when(prices.of("tea")).thenReturn(250L);
    }

    @Test
    void no_node_starts(@Autowired ApplicationContext context) {
        assertThat(context.getBeansOfType(Node.class)).isEmpty();
    }

    @Test
    void the_kit_runs_entity_beans_with_mocks_and_the_consumers_of_customizers(@Autowired Sales sales) {
        try (ApplicationKit app = ApplicationKit.of(node, 1)) {
            long total = app.entity(Cart.class, "di").await(new Cart.Add("tea"));
            app.settle();

            assertThat(total).isEqualTo(250L);
            assertThat(sales.carts).contains("di");
        }
    }

    @Test
    void injected_references_lead_to_the_kit_of_each_seed() {
        ApplicationKit.explore(10, () -> node, app -> {
            app.entity(Promotion.class, "spring").await(new Promotion.Run("ada"));
            app.injectFaults();
            app.entity(Promotion.class, "spring").tell(new Promotion.Run("ada"));
            app.advance(Duration.ofMinutes(1));
            app.settle();

            long expected = 250L * (Long) app.state(Promotion.class, "spring");
            assertThat(app.state(Cart.class, "ada")).isEqualTo(expected);
            assertThat(app.state(Cart.class, "showcase")).isEqualTo(expected);
        });
    }

    @Test
    void a_reference_that_is_used_without_a_kit_explains_why_it_fails(@Autowired Entities<Cart> carts) {
        assertThatIllegalStateException()
                .isThrownBy(() -> carts.get("ada").await(new Cart.Add("tea")))
                .withMessageContaining("no open ApplicationKit");
    }

    @Test
    void replicated_data_that_is_not_mocked_explains_why_it_fails(@Autowired Flags flags) {
        assertThatIllegalStateException()
                .isThrownBy(() -> flags.get("open"))
                .withMessageContaining("does not simulate replicated data");
    }
}
