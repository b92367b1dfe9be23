package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.when;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.spring.test.MusterTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

@MusterTest(startNode = false)
class CartFaultsTest {
    @MockitoBean
    private Prices prices;

    @Autowired
    private Node.Builder node;

    @Test
    void an_item_is_added_at_most_once() {
        when(prices.contains("tea")).thenReturn(true);

        ApplicationKit.explore(50, () -> node, app -> {
            app.injectFaults();
            app.entity(Cart.class, "ada").once("first").ask(new Cart.Add("tea"));
            app.advance(Duration.ofMinutes(1));
            app.settle();

            assertThat(app.events(Cart.class, "ada")).hasSizeLessThan(2);
        });
    }
}
