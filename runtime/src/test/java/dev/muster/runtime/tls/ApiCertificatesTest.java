package dev.muster.runtime.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.TlsSettings;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class ApiCertificatesTest {
    private static final String SERVER_ONLY = "-ext san=ip:127.0.0.1 -ext eku=serverAuth";

    private static TestCertificates certificates;

    @TempDir
    private Path folder;

    private Node node;
    private volatile String callerName = "not called";

    public static final class Echo extends Entity<Echo> {
        public record Ping() implements Request<Echo, String> {}

        public Echo() {
            on(Ping.class, ping -> reply("pong"));
        }
    }

    @BeforeAll
    static void issue(@TempDir Path issued) throws Exception {
        certificates = new TestCertificates(issued);
        certificates.found("ca");
        certificates.found("stranger");
        certificates.issue("server", "ca", SERVER_ONLY);
        certificates.issue("renewed", "ca", SERVER_ONLY);
        certificates.issue("expired", "ca", "-startdate -9d -validity 1");
        certificates.issue("alice", "ca", "-ext eku=clientAuth");
    }

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    @Test
    void an_ordinary_server_certificate_is_enough() throws Exception {
        node = builder("server").start();

        assertThat(node.apiAddress()).hasScheme("https");
        assertThat(ping(null).body()).isEqualTo("\"pong\"");
    }

    @Test
    void a_trust_store_admits_only_clients_with_its_certificates() throws Exception {
        node = builderWithTrustStore().start();

        assertThatThrownBy(() -> ping(null)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> ping("stranger")).isInstanceOf(IOException.class);
        assertThat(callerName).isEqualTo("not called");
        assertThat(ping("alice").statusCode()).isEqualTo(200);
        assertThat(callerName).isEqualTo("CN=alice");
    }

    @Test
    void an_optional_client_certificate_reaches_the_hook_if_there_is_one() throws Exception {
        node = builderWithTrustStore()
                .settings(Map.of("muster.api.tls.client-certificate-optional", true))
                .start();

        ping(null);
        assertThat(callerName).isEqualTo("anonymous");
        ping("alice");
        assertThat(callerName).isEqualTo("CN=alice");
    }

    @Test
    void new_connections_get_a_renewed_certificate() throws Exception {
        node = builder("server").start();
        assertThat(servedCertificate()).isEqualTo(certificates.certificate("server"));

        Files.write(folder.resolve("api.p12"), certificates.keyStore("renewed"));

        await().atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(500))
                .until(() -> servedCertificate().equals(certificates.certificate("renewed")));
    }

    @Test
    void an_expired_certificate_fails_the_start() throws Exception {
        assertThatThrownBy(builder("expired")::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("so clients would reject");
    }

    @Test
    void a_wrong_password_names_the_setting_of_the_api_and_not_the_password() throws Exception {
        assertThatThrownBy(builder("server").settings(Map.of("muster.api.tls.password", "hunter2"))::start)
                .hasMessageContaining("correct muster.api.tls.password")
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void a_trust_store_without_a_key_does_not_start_a_plain_server() throws Exception {
        assertThatThrownBy(builderWithTrustStore().settings(Map.of("muster.api.tls.key-store", ""))::start)
                .hasMessageContaining("needs the private key in muster.api.tls.key-store");
    }

    @Test
    void a_failure_on_the_web_port_names_its_own_settings() throws Exception {
        String keyStore = write("web.p12", certificates.keyStore("server"));

        assertThatThrownBy(builder("server").web(0).settings(Map.of("muster.web-tls.key-store", keyStore))::start)
                .hasMessageContaining("correct muster.web-tls.password");
        assertThatThrownBy(builder("server").web(0).settings(Map.of("muster.web-tls.certificate", keyStore))::start)
                .hasMessageContaining("needs the private key in muster.web-tls.key-store");
    }

    @Test
    void the_password_is_hidden_from_nodes_that_compare_their_configuration() throws Exception {
        node = builder("server").start();

        Stream<String> hiddenPaths = node
                .system()
                .settings()
                .config()
                .getObject("pekko.cluster.configuration-compatibility-check.sensitive-config-paths")
                .unwrapped()
                .values()
                .stream()
                .flatMap(paths -> ((List<?>) paths).stream())
                .map(String::valueOf);
        assertThat(hiddenPaths)
                .anyMatch("muster.api.tls.password"::startsWith)
                .anyMatch("muster.web-tls.password"::startsWith);
    }

    private Node.Builder builder(String server) throws Exception {
        return Node.named("https")
                .port(0)
                .profile(Profile.LOCAL)
                .data(folder.resolve("data"))
                .entity(Echo.class, Echo::new)
                .api(
                        0,
                        api -> api.expose(Echo.class, Echo.Ping.class).authorize(call -> {
                            callerName = call.caller().certificates().stream()
                                    .map(certificate -> certificate
                                            .getSubjectX500Principal()
                                            .getName())
                                    .findFirst()
                                    .orElse("anonymous");
                            return true;
                        }))
                .settings(Map.of("muster.api.tls.key-store", write("api.p12", certificates.keyStore(server))))
                .settings(Map.of("muster.api.tls.password", TestCertificates.PASSWORD));
    }

    private Node.Builder builderWithTrustStore() throws Exception {
        return builder("server")
                .settings(Map.of("muster.api.tls.trust-store", write("clients.p12", certificates.trustStore("ca"))));
    }

    private String write(String name, byte[] content) throws IOException {
        return Files.write(folder.resolve(name), content).toString();
    }

    private Certificate servedCertificate() throws Exception {
        return ping(null).sslSession().orElseThrow().getPeerCertificates()[0];
    }

    /** Sends a request on a new connection, with the certificate of {@code client} unless that is null. */
    private HttpResponse<String> ping(String client) throws Exception {
        write("node.p12", certificates.keyStore(client == null ? "alice" : client));
        write("trust.p12", certificates.trustStore("ca"));
        TlsSettings files = TestCertificates.storesIn(folder);
        TlsStores stores = new CertificateReloader(TlsFiles.of(files)).stores();
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(client == null ? null : stores.keyManagers(), stores.trustManagers(), null);
        HttpRequest request = HttpRequest.newBuilder(node.apiAddress().resolve("/entities/Echo/a/Ping"))
                .POST(HttpRequest.BodyPublishers.noBody())
                .timeout(Duration.ofSeconds(30))
                .build();
        return HttpClient.newBuilder().sslContext(context).build().send(request, HttpResponse.BodyHandlers.ofString());
    }
}
