package dev.muster.spring.views;

import dev.muster.runtime.View;
import java.time.Instant;
import java.util.Optional;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** An application with a view. */
@SpringBootApplication(proxyBeanMethods = false)
class Auctions {
    record LotRow(String seller, long price, Instant ends) {}

    @Bean
    View<LotRow> lots() {
        return View.ofState("lots", Lot.class, LotRow.class, Auctions::rowOf).index(LotRow::seller, LotRow::price);
    }

    static Optional<LotRow> rowOf(String id, Lot.Offer lot) {
        if (lot.price() < 0) {
            throw new IllegalStateException("a secret reason");
        }
        return Optional.of(new LotRow(lot.seller(), lot.price(), lot.ends()));
    }
}
