package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.UnserializableMessage;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A value that can be encoded can also be decoded. */
class LongStringsTest {
    private static final String[] PIECES = {"a", "\0", "\u00e9", "\u20ac", "\uffff", "\ud83d\ude00"};

    private final TypeCodec codec = TypeCodec.of(Text.class);

    record Text(String text, Map<String, Integer> after) {}

    @Test
    void strings_of_several_chunks_are_read_back() {
        Random random = new Random(1);
        for (int round = 0; round < 200; round++) {
            StringBuilder text = new StringBuilder();
            for (int length = random.nextInt(20_000); text.length() < length; ) {
                text.append(PIECES[random.nextInt(PIECES.length)].repeat(1 + random.nextInt(1 + round)));
            }
            Text value = new Text(text.toString(), Map.of("key", 1));
            assertThat(value.equals(codec.decode(codec.encode(value)))).isTrue();
        }
    }

    @Test
    void the_longest_string_is_read_back() {
        Text value = new Text("a".repeat((16 << 20) - 20_000), Map.of());

        assertThat(value.equals(codec.decode(codec.encode(value)))).isTrue();
    }

    @Test
    void a_lone_surrogate_is_refused_at_any_position() {
        for (int position : new int[] {0, 300, 3994, 3995, 3996, 3997, 7991, 7992}) {
            for (String lone : new String[] {"\ud83d", "\ude00", "\ud83dx", "\ude00\ude00"}) {
                assertThatThrownBy(() -> codec.encode(new Text("a".repeat(position) + lone, Map.of())))
                        .isInstanceOf(UnserializableMessage.class);
            }
        }
    }

    @Test
    void a_long_key_behind_a_long_string_is_refused() {
        assertThatThrownBy(() -> codec.encode(new Text("a".repeat(100_000), Map.of("k".repeat(200_000), 1))))
                .isInstanceOf(UnserializableMessage.class);
    }
}
