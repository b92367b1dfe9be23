package dev.muster.entityapi.codec;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonPOJOBuilder;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.jsontype.impl.LaissezFaireSubTypeValidator;
import com.google.protobuf.UInt32Value;
import dev.muster.sharding.Conversion;
import dev.muster.sharding.ConversionProvider;
import dev.muster.sharding.WireBean;
import java.nio.file.Path;
import java.sql.Time;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/** Classes of the kinds that an existing application has, most without {@code equals}, and their conversions. */
public final class ExistingClasses implements ConversionProvider {
    @Override
    @SuppressWarnings("unchecked") // Class literals have no type arguments.
    public List<Conversion> conversions() {
        ObjectMapper mapper = JsonMapper.builder()
                .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .activateDefaultTyping(LaissezFaireSubTypeValidator.instance, ObjectMapper.DefaultTyping.NON_FINAL)
                .build();
        return List.of(
                Conversion.of(
                        Money.class,
                        MoneyValue.class,
                        money -> new MoneyValue(money.cents, "EUR"),
                        value -> new Money(value.cents())),
                Conversion.of(UInt32Value.class, Integer.class, UInt32Value::getValue, UInt32Value::of),
                Conversion.of(Sku.class, String.class, Sku::format, Sku::parse),
                Conversion.of(Path.class, String.class, Path::toString, Path::of),
                Conversion.of(Pattern.class, String.class, Pattern::pattern, Pattern::compile)
                        .withEquality((first, second) ->
                                first.pattern().equals(second.pattern()) && first.flags() == second.flags()),
                Conversion.of(Pile.class, List.class, pile -> pile.items, items -> new Pile<Object>(items)),
                Conversion.of(Account.class, Long.class, account -> account.id, Account::new),
                Conversion.of(Page.class, List.class, page -> List.copyOf(page), rows -> new Page<Object>(rows)),
                Conversion.of(Time.class, Long.class, Time::getTime, Time::new),
                Conversion.bean(Address.class, mapper));
    }

    /** Its {@code equals} compares only the id, and its hash code is cached. */
    static final class Account {
        final long id;
        String owner;
        private int hash;

        Account(long id) {
            this.id = id;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Account account && id == account.id;
        }

        @Override
        public int hashCode() {
            if (hash == 0) {
                hash = Long.hashCode(id);
            }
            return hash;
        }
    }

    static class Money {
        long cents;
        String note;

        Money(long cents) {
            this.cents = cents;
        }
    }

    record MoneyValue(long cents, String currency) {}

    static final class Sku {
        final String code;

        Sku(String code) {
            this.code = code;
        }

        String format() {
            if (code.equals("error")) {
                throw new AssertionError("broken");
            }
            return code.equals("null") ? null : code;
        }

        static Sku parse(String code) {
            if (code.isBlank()) {
                throw new IllegalArgumentException("a code must not be blank");
            }
            return new Sku(code);
        }
    }

    static final class Pile<T> {
        final List<T> items;

        Pile(List<T> items) {
            this.items = items;
        }
    }

    static final class Page<T> extends ArrayList<T> {
        private static final long serialVersionUID = 1L;

        long total;

        Page(List<T> rows) {
            super(rows);
        }
    }

    static class Address {
        public String zipCode;
    }

    static class Identified<K> {
        private K id;

        public K getId() {
            return id;
        }

        public void setId(K id) {
            this.id = id;
        }
    }

    /** What Lombok's {@code @Data} generates, with an inherited, a computed and an ignored property. */
    @WireBean
    static class Customer extends Identified<Long> {
        private String name;
        private boolean isActive;
        private List<String> tags = new ArrayList<>();
        public Address address;

        @JsonIgnore
        public String session;

        transient int cachedHash;

        @JsonProperty("fullName")
        public String getName() {
            return name;
        }

        public void setName(String name) {
            this.name = Objects.requireNonNull(name);
        }

        public boolean isActive() {
            return isActive;
        }

        public void setActive(boolean active) {
            isActive = active;
        }

        public List<String> getTags() {
            return tags;
        }

        public void setTags(List<String> tags) {
            this.tags = tags;
        }

        public String getGreeting() {
            return "Dear " + name;
        }
    }

    /** What Lombok's {@code @Value} generates. */
    @WireBean
    static final class Quantity {
        private final int amount;

        public Quantity(int amount) {
            this.amount = amount;
        }

        public int getAmount() {
            return amount;
        }
    }

    /** What Lombok's {@code @Value @Builder @Jacksonized} generates. */
    @WireBean
    @JsonDeserialize(builder = Parcel.Builder.class)
    static final class Parcel {
        private final Instant sent;

        private Parcel(Instant sent) {
            this.sent = sent;
        }

        public Instant getSent() {
            return sent;
        }

        @JsonPOJOBuilder(withPrefix = "")
        static final class Builder {
            private Instant sent;

            public Builder sent(Instant sent) {
                this.sent = sent;
                return this;
            }

            public Parcel build() {
                return new Parcel(sent);
            }
        }
    }
}
