package dev.muster.entityapi.codec;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.muster.sharding.WireBean;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A bean whose fields differ from its properties, and that worked before internal fields were stored. */
final class StoredBeans {
    private StoredBeans() {}

    @WireBean
    static final class Invoice {
        @JsonProperty("tax_id")
        public String taxId;

        public String language = "en";

        @JsonIgnore
        public int retries = 3;

        @JsonIgnore
        public Thread worker;

        long cents;
        int total;
        private boolean isPaid;
        private String code = "";
        private String note;
        private List<Position> positions = new ArrayList<>();

        public BigDecimal getAmount() {
            return BigDecimal.valueOf(cents, 2);
        }

        public void setAmount(BigDecimal amount) {
            cents = amount.movePointRight(2).longValueExact();
        }

        public boolean isPaid() {
            return isPaid;
        }

        public void setPaid(boolean paid) {
            isPaid = paid;
        }

        public String getCode() {
            return new StringBuilder(code).reverse().toString();
        }

        public void setCode(String plain) {
            code = new StringBuilder(plain).reverse().toString();
        }

        public Optional<String> getNote() {
            return Optional.ofNullable(note);
        }

        public void setNote(String note) {
            this.note = note;
        }

        public List<Position> getPositions() {
            return positions;
        }

        public void setPositions(List<Position> positions) {
            this.positions = positions;
            positions.forEach(position -> position.invoice = this);
            total = positions.stream().mapToInt(position -> position.quantity).sum();
        }
    }

    @WireBean
    static final class Position {
        public int quantity;

        @JsonIgnore
        Invoice invoice;
    }

    static Invoice invoice(int quantity) {
        Position position = new Position();
        position.quantity = quantity;
        Invoice invoice = new Invoice();
        invoice.taxId = "DE1";
        invoice.setAmount(BigDecimal.valueOf(quantity));
        invoice.setPaid(true);
        invoice.setCode("abc");
        invoice.setNote("urgent");
        invoice.setPositions(List.of(position));
        return invoice;
    }
}
