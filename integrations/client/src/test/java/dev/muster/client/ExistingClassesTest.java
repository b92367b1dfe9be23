package dev.muster.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.Conversion;
import dev.muster.sharding.ConversionProvider;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
public class ExistingClassesTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String BODY = """
            {"upload":{"extra":{"b":[1,2.5],"a":null},"file":"notes","owners":[{"key":{"id":1},"value":"ann"}]}}""";

    private static Node node;

    public static final class Conversions implements ConversionProvider {
        @Override
        public List<Conversion> conversions() {
            return List.of(
                    Conversion.of(Path.class, String.class, Path::toString, Path::of), Conversion.bean(Upload.class));
        }
    }

    record Owner(int id) {}

    static final class Upload {
        public Path file;
        public JsonNode extra;
        public Map<Owner, String> owners;
    }

    static final class Folder extends DurableEntity<Folder, Upload> {
        record Put(Upload upload) implements Request<Folder, Upload> {}

        Folder() {
            super(new Upload());
            on(Put.class, put -> save(put.upload()).thenReply(saved -> saved));
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        node = Node.named("files")
                .port(0)
                .profile(Profile.LOCAL)
                .data(data)
                .entity(Folder.class, Folder::new)
                .api(0, api -> api.expose(Folder.class, Folder.Put.class))
                .start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void the_client_sends_and_receives_existing_classes() throws IOException {
        Upload upload = new Upload();
        upload.file = Path.of("notes");
        upload.extra = JSON.readTree("{\"a\":[1,2.5]}");
        upload.owners = Map.of(new Owner(1), "ann");

        try (MusterClient client = MusterClient.builder()
                .urls(node.apiAddress())
                .askTimeout(Duration.ofMinutes(1))
                .build()) {
            Upload reply = client.entity(Folder.class, "client").await(new Folder.Put(upload));

            assertThat(reply)
                    .extracting("file", "extra", "owners")
                    .containsExactly(upload.file, upload.extra, upload.owners);
        }
    }

    @Test
    void an_http_caller_uses_plain_json_and_a_key_identifies_its_content() throws Exception {
        HttpResponse<String> first = put(BODY);
        HttpResponse<String> reordered = put(BODY.replace("\"b\":[1,2.5],\"a\":null", "\"a\":null,\"b\":[1,2.5]"));
        HttpResponse<String> changed = put(BODY.replace("2.5", "3.5"));

        assertThat("{\"upload\":" + first.body().strip() + "}").isEqualTo(BODY);
        assertThat(reordered.body()).isEqualTo(first.body());
        assertThat(changed.statusCode()).isEqualTo(422);
    }

    @Test
    void the_openapi_document_has_the_properties_of_a_bean() throws Exception {
        JsonNode document =
                JSON.readTree(send(HttpRequest.newBuilder(uri("/openapi.json"))).body());

        JsonNode properties = document.at("/components/schemas/ExistingClassesTestUploadInput/properties");

        assertThat(properties.at("/file/anyOf/0/type").asText())
                .as("%s", document.get("components"))
                .isEqualTo("string");
        assertThat(properties.at("/extra/anyOf/0").has("type")).isFalse();
        assertThat(properties.at("/owners/anyOf/0/type").asText()).isEqualTo("array");
    }

    private static HttpResponse<String> put(String body) throws Exception {
        return send(HttpRequest.newBuilder(uri("/entities/Folder/http/Put"))
                .header("Content-Type", "application/json")
                .header("Idempotency-Key", "k")
                .header("Muster-Timeout-Ms", "60000")
                .POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    private static URI uri(String path) {
        return node.apiAddress().resolve(path);
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}
