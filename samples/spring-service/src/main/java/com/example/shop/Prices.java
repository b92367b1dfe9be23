package com.example.shop;

import java.util.Map;
import org.springframework.stereotype.Component;

/** An ordinary bean, which all carts share. */
@Component
class Prices {
    private final Map<String, Long> cents = Map.of("tea", 250L, "jam", 320L);

    boolean has(String item) {
        return cents.containsKey(item);
    }

    long of(String item) {
        return cents.get(item);
    }
}
