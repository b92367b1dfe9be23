package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import dev.muster.sharding.WireBean;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class ForeignSerializersTest {
    record Card(String number) {}

    record Pin(int digits) {}

    sealed interface Payment {}

    record Cash() implements Payment {}

    record Charge(
            Map<String, Optional<Card>> cards, @JsonIgnore Pin pin, DayOfWeek day) implements Payment {}

    @WireBean
    public static class Wallet {
        public List<Payment> payments;
        public Instant lastUsed;
        public long cents;
        private boolean isActive;

        public boolean isActive() {
            return isActive;
        }

        public void setActive(boolean active) {
            isActive = active;
        }
    }

    interface Hiding {
        @JsonIgnore
        String number();
    }

    interface Masking {
        @JsonSerialize(using = Mask.class)
        String number();
    }

    static final class Mask extends ToStringSerializer {
        private static final long serialVersionUID = 1L;
    }

    @Test
    void a_serializer_of_a_nested_class_is_refused() {
        assertRefused(new ObjectMapper()
                .registerModule(new SimpleModule().addSerializer(Card.class, ToStringSerializer.instance)));
        assertRefused(JsonMapper.builder()
                .addModule(new tools.jackson.databind.module.SimpleModule()
                        .addSerializer(Card.class, tools.jackson.databind.ser.std.ToStringSerializer.instance))
                .build());
    }

    @Test
    void a_mix_in_that_hides_or_masks_a_property_is_refused() {
        assertRefused(new ObjectMapper().addMixIn(Card.class, Hiding.class));
        assertRefused(new ObjectMapper().addMixIn(Card.class, Masking.class));
        assertRefused(JsonMapper.builder().addMixIn(Card.class, Hiding.class).build());
    }

    @Test
    void names_formats_and_serializers_of_hidden_values_are_accepted() {
        ObjectMapper mapper = new ObjectMapper()
                .setPropertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE)
                .registerModule(new SimpleModule()
                        .addSerializer(Pin.class, new Mask())
                        .addSerializer(Instant.class, new Mask())
                        .addSerializer(long.class, new Mask()));

        assertThatCode(() -> check(mapper)).doesNotThrowAnyException();
        assertThatCode(() -> check(JsonMapper.builder().build())).doesNotThrowAnyException();
    }

    private static void assertRefused(Object mapper) {
        assertThatThrownBy(() -> check(mapper)).hasMessageContainingAll("Card cannot be sent", "separate record");
    }

    private static void check(Object mapper) {
        ForeignSerializers.requireNone(WireCodec.typeFactory().constructType(Wallet.class), mapper);
    }
}
