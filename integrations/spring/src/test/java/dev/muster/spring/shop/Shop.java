package dev.muster.spring.shop;

import dev.muster.sharding.EntityRef;
import dev.muster.spring.Entities;
import dev.muster.spring.NodeCustomizer;
import java.time.Duration;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** The application under test. */
@SpringBootApplication(proxyBeanMethods = false)
public class Shop {
    @Bean
    NodeCustomizer cartSettings() {
        return NodeCustomizer.entitySettings(Cart.class, settings -> settings.withAskTimeout(Duration.ofMinutes(2)));
    }

    @Bean
    EntityRef<Cart> showcase(Entities<Cart> carts) {
        return carts.get("showcase");
    }
}
