package dev.muster.runtime.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Optional;

/** A keyed reply that belongs to a principal. Added by 439c92586. It uses the API of {@link GraphContent}. */
final class PrincipalContent implements StoreContent {
    static final String OWNER = "zoe";

    @Override
    public void register(Node.Builder builder) {
        builder.api(api ->
                api.authenticate(caller -> Optional.of(caller.header("User").orElse("guest"))));
    }

    @Override
    public void write(Node node) throws IOException, InterruptedException {
        assertThat(addAs(node, OWNER).body()).isEqualTo("5");
    }

    /** Calls the HTTP API, always with the same request and idempotency key. */
    static HttpResponse<String> addAs(Node node, String user) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(node.apiAddress().resolve("/entities/Ledger/owned/Add"))
                .timeout(PATIENCE)
                .header("Content-Type", "application/json")
                .header("Idempotency-Key", "order-18")
                .header("User", user)
                .POST(HttpRequest.BodyPublishers.ofString("{\"amount\": 5}"))
                .build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }
}
