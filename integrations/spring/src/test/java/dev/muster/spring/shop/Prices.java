package dev.muster.spring.shop;

import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.stereotype.Component;

/** A cent a letter. */
@Component
public class Prices {
    private final MeterRegistry meters;

    /** So the registry is made before the node, whose meters it gets all the same. */
    Prices(MeterRegistry meters) {
        this.meters = meters;
    }

    long of(String item) {
        meters.counter("shop.prices").increment();
        return item.length();
    }
}
