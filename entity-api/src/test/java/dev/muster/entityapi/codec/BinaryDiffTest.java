package dev.muster.entityapi.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.wire.MalformedFrameException;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BinaryDiffTest {
    @Test
    void a_diff_reproduces_a_randomly_edited_array() {
        for (int seed = 0; seed < 1000; seed++) {
            Random random = new Random(seed);
            byte[] source = new byte[random.nextInt(seed + 1)];
            int alphabet = 1 + random.nextInt(seed % 2 == 0 ? 2 : 256);
            for (int i = 0; i < source.length; i++) {
                source[i] = (byte) random.nextInt(alphabet);
            }
            ByteArrayOutputStream target = new ByteArrayOutputStream();
            for (int edits = random.nextInt(6); edits > 0; edits--) {
                int offset = random.nextInt(source.length + 1);
                target.write(source, offset, random.nextInt(source.length - offset + 1));
                random.ints(random.nextInt(3)).forEach(target::write);
            }

            byte[] diff = BinaryDiff.between(source, target.toByteArray());

            assertThat(BinaryDiff.apply(source, diff)).as("seed %d", seed).isEqualTo(target.toByteArray());
        }
    }

    @Test
    void changes_in_several_places_of_repetitive_lists_make_a_small_diff() {
        assertThat(BinaryDiff.between(lists(900), lists(901))).hasSizeLessThan(200);
    }

    @Test
    void a_diff_is_rejected_for_another_source() {
        byte[] diff = BinaryDiff.between(lists(20), lists(21));
        byte[] other = lists(20);
        Arrays.fill(other, (byte) 'x');

        assertThatThrownBy(() -> BinaryDiff.apply(other, diff)).isInstanceOf(MalformedFrameException.class);
    }

    private static byte[] lists(int count) {
        String records = IntStream.range(0, count)
                .mapToObj(i -> "{index:" + i + ",childType:SomeLongWorkflowName}")
                .collect(Collectors.joining());
        return (count + records + count + "ok,".repeat(count) + count + records).getBytes(UTF_8);
    }
}
