package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entityapi.protocol.NarrowerReaders;
import dev.muster.entityapi.schema.EntitySchema;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NarrowerReadersTest {
    private static final EntitySchema OWN = schema("Wallet event Paid()", "Wallet event Frozen()");
    private static final EntitySchema NARROWER = schema("Wallet event Paid()");

    private final NarrowerReaders readers = new NarrowerReaders(value -> false);

    private record NoComponents() {}

    @Test
    void a_restriction_is_in_force_once_the_writes_that_started_before_it_have_ended() {
        CompletableFuture<Void> earlier = new CompletableFuture<>();
        assertThat(readers.startWrite(() -> event("Frozen"), () -> earlier)).isNotDone();
        readers.update(OWN, List.of(NARROWER));
        assertThat(readers.startWrite(() -> event("Paid"), CompletableFuture::new))
                .isNotDone();
        assertThat(readers.isInForce()).isFalse();

        earlier.complete(null);

        assertThat(readers.isInForce()).isTrue();
    }

    @Test
    void a_value_that_was_encoded_before_the_restriction_is_not_written() {
        readers.update(OWN, List.of(NARROWER));

        assertThat(readers.startWrite(() -> event("Frozen"), CompletableFuture::new))
                .isCompletedExceptionally();
    }

    private static Stream<EncodedValue> event(String name) {
        return Stream.of(new EncodedValue(name, TypeCodec.of(NoComponents.class).encode(new NoComponents())));
    }

    private static EntitySchema schema(String... lines) {
        return EntitySchema.parse(List.of(lines)).get("Wallet");
    }
}
