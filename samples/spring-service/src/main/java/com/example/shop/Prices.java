package com.example.shop;

import java.util.Map;
import org.springframework.stereotype.Component;

/** An ordinary singleton bean that is shared by all carts. */
@Component
class Prices {
    private final Map<String, Long> centsByItem = Map.of("tea", 250L, "jam", 320L);

    boolean contains(String item) {
        return centsByItem.containsKey(item);
    }

    long centsFor(String item) {
        return centsByItem.get(item);
    }
}
