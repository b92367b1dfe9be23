package dev.muster.runtime.api;

import static dev.muster.runtime.api.ShopApi.PATIENCE;
import static dev.muster.runtime.api.ShopApi.bodyOf;
import static dev.muster.runtime.api.ShopApi.send;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damages the paths, headers and bodies of valid requests, and checks that each gets a prompt and orderly response. */
@Tag("slow")
class RandomApiRequestsTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int CALLS = Integer.getInteger("calls", 20_000);

    private static final List<List<String>> VALID = List.of(
            List.of("POST", "/entities/Till/a/Add@2", "{\"cents\":1}"),
            List.of("POST", "/entities/Till/a/Add", "{\"euros\":1}"),
            List.of("POST", "/entities/Till/a/Echo", "{\"numbers\":[1,2.5],\"periods\":{\"a\":\"P1W\"}}"),
            List.of("POST", "/entities/Purchase/a/Start", "{\"cents\":1}"),
            List.of("POST", "/entities/Purchase/a/Approve", "{\"by\":\"ann\"}"),
            List.of("GET", "/entities/Till/a/GetBelow/watch", ""),
            List.of("GET", "/openapi.json", ""));
    private static final List<List<String>> HEADERS = List.of(
            List.of("Content-Type", "application/json; charset=utf-8; v=\"1\""),
            List.of("Host", "localhost:80"),
            List.of("Origin", "http://localhost:80"),
            List.of("Idempotency-Key", "\"0190a1b2-c3d4-7000-8000-000000000000\""),
            List.of("Idempotency-First-Tried", "2020-01-31T09:30:00Z"),
            List.of("Muster-Timeout-Ms", "60000"),
            List.of("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"));
    private static final List<String> FRAGMENTS = List.of(
            "",
            "/",
            "%",
            "%2F",
            "%00",
            "%ff",
            "%C3%A9",
            "\0",
            "\r\n",
            "\"",
            "\\",
            "\\ud800",
            "\uD800",
            "😀",
            "{",
            "}",
            "[",
            "]",
            ":",
            ",",
            "null",
            "-",
            "+",
            "0",
            "e999999999",
            "e-1000",
            "2147483647",
            "9".repeat(2000),
            "[".repeat(5000),
            "x".repeat(60_000));

    private final Random random = new Random(SEED);

    @Test
    void no_request_causes_a_server_error_or_keeps_a_permit(@TempDir Path data) {
        Map<Integer, Integer> statuses = new TreeMap<>();
        try (ShopApi shop = new ShopApi(data, PATIENCE)) {
            for (int call = 0; call < CALLS; call++) {
                ApiRequest next = nextRequest();

                ApiResponse response = send(shop.handler(), next).join();

                statuses.merge(response.status(), 1, Integer::sum);
                // A damaged timeout can be so short that it expires.
                boolean mayTimeOut = next.caller()
                        .header("Muster-Timeout-Ms")
                        .filter(value -> !value.equals("60000"))
                        .isPresent();
                if (response.status() >= 400 && !(mayTimeOut && response.status() == 504)) {
                    String description = "seed " + SEED + ", call " + call + ": " + bodyOf(response);
                    assertThat(response.status()).as(description).isLessThan(500);
                    assertThat(response.body()).as(description).hasSizeLessThan(4000);
                    assertThat(description).doesNotContain("Exception", "dev.muster");
                }
            }
            assertThat(ApiMetrics.of(shop.handler()).requestsInProgress()).isZero();
        }

        System.out.println("Statuses: " + statuses);
        assertThat(statuses).containsKeys(200, 400, 403, 404, 405, 409, 415);
    }

    private ApiRequest nextRequest() {
        List<String> valid = pick(VALID);
        Map<String, List<String>> headers = new HashMap<>(Map.of("Content-Type", List.of("application/json")));
        for (List<String> header : HEADERS) {
            if (random.nextInt(5) == 0) {
                String value = damage(header.get(1));
                headers.put(header.get(0), random.nextInt(20) == 0 ? List.of(value, value) : List.of(value));
            }
        }
        byte[] body = damage(valid.get(2)).getBytes(UTF_8);
        if (body.length > 0 && random.nextInt(10) == 0) {
            body[random.nextInt(body.length)] = (byte) random.nextInt();
        }
        return new ApiRequest(
                random.nextInt(20) == 0 ? pick(List.of("GET", "POST", "OPTIONS", "HEAD", "")) : valid.get(0),
                damage(valid.get(1)),
                damage("request=%7B%22limit%22:1%7D"),
                Caller.of(InetAddress.getLoopbackAddress(), headers),
                body);
    }

    private String damage(String valid) {
        StringBuilder text = new StringBuilder(valid);
        while (random.nextInt(3) == 0) {
            int start = random.nextInt(text.length() + 1);
            text.replace(start, start + random.nextInt(3), pick(FRAGMENTS));
        }
        return text.toString();
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
