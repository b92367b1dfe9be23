package dev.muster.spring.shop;

import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.stereotype.Component;

/** Prices an item at one cent per letter. */
@Component
public class Prices {
    private final MeterRegistry meters;

    /** This dependency forces the registry to be created before the node. It must still receive the node's meters. */
    Prices(MeterRegistry meters) {
        this.meters = meters;
    }

    long of(String item) {
        meters.counter("shop.prices").increment();
        return item.length();
    }
}
