package dev.muster.entityapi.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.muster.entityapi.client.RequestJson;
import dev.muster.sharding.Request;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that arbitrary bytes are either refused with a short message, or decoded as a request that can be sent on. The
 * first byte selects the request. The normal build runs valid samples; with {@code JAZZER_FUZZ=1}, Jazzer mutates them.
 */
@Tag("extended")
class JsonInputFuzzTest {
    private static final List<RequestJson> CODECS = Everything.REQUESTS.stream()
            .map(request -> RequestJson.of(Everything.class, request))
            .toList();

    static List<Arguments> samples() throws ReflectiveOperationException {
        RandomValues values = new RandomValues(new Random(1));
        List<Arguments> samples = new ArrayList<>();
        for (int round = 0; round < 3 * CODECS.size(); round++) {
            int index = round % CODECS.size();
            byte[] json = CODECS.get(index).writeRequest((Request<?, ?>) values.create(Everything.REQUESTS.get(index)));
            byte[] input = new byte[json.length + 1];
            input[0] = (byte) index;
            System.arraycopy(json, 0, input, 1, json.length);
            samples.add(Arguments.of((Object) input));
        }
        return samples;
    }

    @MethodSource("samples")
    @FuzzTest(maxDuration = "90s")
    void any_bytes_are_a_request_that_comes_back_or_are_refused(byte[] bytes) {
        if (bytes == null || bytes.length == 0) {
            return;
        }
        RequestJson codec = CODECS.get(Math.floorMod(bytes[0], CODECS.size()));
        Request<?, ?> request;
        try {
            request = codec.readRequest(Arrays.copyOfRange(bytes, 1, bytes.length));
        } catch (InvalidJsonException refused) {
            assertThat(refused.getMessage()).hasSizeLessThan(8000);
            // These records accept everything, so the validation must have found the problem before decoding did.
            assertThat(refused).hasNoCause();
            return;
        }

        byte[] written = codec.writeRequest(request);

        assertThat(codec.fitsIn(request, 200 + 10 * bytes.length)).isTrue();
        assertThat(codec.writeRequest(codec.readRequest(written))).isEqualTo(written);
    }
}
