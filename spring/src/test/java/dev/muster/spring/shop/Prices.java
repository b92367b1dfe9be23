package dev.muster.spring.shop;

import org.springframework.stereotype.Component;

/** A cent a letter. */
@Component
public class Prices {
    long of(String item) {
        return item.length();
    }
}
