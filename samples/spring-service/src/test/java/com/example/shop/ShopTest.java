package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.spring.test.AutoConfigureTestNode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;

@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
@AutoConfigureTestNode
class ShopTest {
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @LocalServerPort
    private int port;

    @Test
    @Timeout(value = 2, unit = TimeUnit.MINUTES)
    void a_live_page_sees_an_item_that_is_added_through_the_api() throws Exception {
        HttpRequest live = request("/carts/ada/live").build();
        HttpRequest add = request("/entities/Cart/ada/Add")
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"item\": \"tea\"}"))
                .build();

        try (Stream<String> lines =
                client.send(live, HttpResponse.BodyHandlers.ofLines()).body()) {
            Iterator<String> totals =
                    lines.filter(line -> line.startsWith("data:")).iterator();
            assertThat(totals.next()).contains("\"items\":0");

            client.send(add, HttpResponse.BodyHandlers.discarding());

            assertThat(totals.next()).contains("\"items\":1", "\"cents\":250");
        }
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
    }
}
