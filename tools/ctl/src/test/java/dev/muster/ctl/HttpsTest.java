package dev.muster.ctl;

import static dev.muster.ctl.AskCommandTest.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.muster.ctl.AskCommandTest.Till;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs commands against a node whose two ports require a client certificate. An argument ~NAME is a test file. */
@Tag("slow")
class HttpsTest {
    private static final String EC = "ec -pkeyopt ec_paramgen_curve:P-256";
    private static final String CREDENTIALS = "--ca-file ~ca.crt --client-cert ~ann.crt --client-key ~ann.key";

    @TempDir
    private static Path directory;

    private static Node node;

    @BeforeAll
    static void start() throws Exception {
        requireOpenSsl();
        create("ca", EC);
        create("stranger", EC);
        issue("server", EC + " -addext subjectAltName=IP:127.0.0.1");
        issue("ann", EC);
        issue("bob", "rsa:2048");
        openssl("pkey -traditional -in ann.key -out ann.sec1");
        openssl("pkey -traditional -in bob.key -out bob.pkcs1");
        openssl("pkey -aes256 -passout pass:secret -in ann.key -out ann.encrypted");
        openssl("pkcs12 -export -in ann.crt -inkey ann.key -passout pass:secret -out ann.p12");
        Files.writeString(directory.resolve("password"), "\uFEFFsecret\r\n");
        Files.writeString(directory.resolve("ann.pem"), read("ann.key") + read("ann.crt"));
        Files.writeString(directory.resolve("token"), "0123456789abcdef");
        Files.writeString(
                directory.resolve("windows.crt"), "\uFEFF" + read("ca.crt").replace("\n", "\r\n"));
        Files.copy(directory.resolve("ca.crt"), directory.resolve("clients.crt"));
        Node.Builder builder = builder("secure").settings(Map.of("muster.web-token-file", file("token")));
        for (String prefix : new String[] {"muster.web-tls.", "muster.api.tls."}) {
            builder.settings(Map.of(
                    prefix + "key-store", file("server.key"),
                    prefix + "certificate", file("server.crt"),
                    prefix + "trust-store", file("clients.crt")));
        }
        node = builder.start();
        assertSucceeds(ask(node.apiAddress(), CREDENTIALS)); // Stores an id for the command ids.
    }

    @AfterAll
    static void stop() {
        if (node != null) {
            node.close();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "~ann.crt --client-key ~ann.key",
                "~ann.crt --client-key ~ann.sec1",
                "~bob.crt --client-key ~bob.pkcs1",
                "~ann.pem",
                "~ann.p12 --client-password-file ~password"
            })
    void both_ports_accept_a_client_certificate_in_each_format(String certificate) {
        String options = "--ca-file ~windows.crt --client-cert " + certificate;

        assertSucceeds(ids(node.webAddress(), options));
        assertSucceeds(ask(node.apiAddress(), options));
    }

    @Test
    void an_address_without_a_scheme_is_https_if_there_is_a_tls_option() {
        assertSucceeds(ids(node.webAddress().getAuthority(), CREDENTIALS));
    }

    @Test
    void the_environment_of_a_node_with_tls_selects_https() {
        Map<String, String> environment = Map.of(
                "MUSTER_WEB_PORT",
                String.valueOf(node.webAddress().getPort()),
                "MUSTER_WEB_TLS_KEY_STORE",
                "tls.key",
                "MUSTER_API_PORT",
                String.valueOf(node.apiAddress().getPort()),
                "MUSTER_API_TLS_KEY_STORE",
                "tls.key");

        assertFails(CtlRun.in(environment, "members"), 3, "not trusted");
        assertFails(CtlRun.in(environment, "ask", "Till", "a", "Reset"), 3, "not trusted");
    }

    @Test
    void variables_can_replace_the_options() {
        Map<String, String> environment = Map.of(
                "MUSTERCTL_URL", node.webAddress().toString(),
                "MUSTERCTL_CA_FILE", file("ca.crt"),
                "MUSTERCTL_CLIENT_CERT", file("ann.pem"));

        assertSucceeds(CtlRun.in(environment, "members"));
    }

    @Test
    void an_untrusted_server_is_refused() {
        assertFails(ids(node.webAddress(), "--ca-file ~stranger.crt"), 3, "is not trusted; pass");
        assertFails(ask(node.apiAddress(), "--ca-file ~stranger.crt"), 3, "is not trusted; pass");
    }

    @Test
    void a_certificate_for_another_host_is_refused() {
        assertFails(
                ids("localhost:" + node.webAddress().getPort(), CREDENTIALS), 3, "not valid for the host localhost");
    }

    /** Repeated, because the server's alert races with the request. */
    @RepeatedTest(20)
    void a_missing_client_certificate_denies_access() {
        assertFails(ids(node.webAddress(), "--ca-file ~ca.crt"), 4, "requires a client certificate");
        assertFails(ask(node.apiAddress(), "--ca-file ~ca.crt"), 4, "requires a client certificate");
    }

    @Test
    void the_web_port_accepts_a_client_once_its_trust_store_is_reloaded() throws IOException {
        String stranger = "--ca-file ~ca.crt --client-cert ~stranger.crt --client-key ~stranger.key";
        assertFails(ids(node.webAddress(), stranger), 4, "rejected the client certificate");

        Path both = Files.writeString(directory.resolve("both.crt"), read("ca.crt") + read("stranger.crt"));
        Files.move(both, directory.resolve("clients.crt"), StandardCopyOption.ATOMIC_MOVE);

        await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> assertSucceeds(ids(node.webAddress(), stranger)));
    }

    @Test
    void plain_http_to_a_port_with_tls_suggests_https() {
        assertFails(run("members --url http://" + node.webAddress().getAuthority()), 3, "use https://");
    }

    @Test
    void https_to_a_plain_port_suggests_http() {
        try (Node plain = builder("plain").start()) {
            assertFails(ids(plain.webAddress().getAuthority(), CREDENTIALS), 3, "does not use TLS");
            assertFails(ask(plain.apiAddress().getAuthority(), CREDENTIALS), 3, "does not use TLS");
        }
    }

    @Test
    void a_tls_option_rules_out_plain_http() {
        assertFails(ids("http://" + node.webAddress().getAuthority(), CREDENTIALS), 2, "must begin with https://");
    }

    @Test
    void an_unusable_client_certificate_is_a_usage_error() {
        URI url = node.webAddress();

        assertFails(ids(url, "--client-key ~ann.key"), 2, "requires --client-cert");
        assertFails(ids(url, "--client-cert ~missing"), 2, "does not exist");
        assertFails(ids(url, "--client-cert ~ann.crt"), 2, "--client-key");
        assertFails(ids(url, "--client-cert ~ann.p12"), 2, "--client-password-file");
        assertFails(ids(url, "--client-cert ~ann.crt --client-key ~ann.encrypted"), 2, "encrypted");
        assertFails(ids(url, "--client-cert ~ann.crt --client-key ~bob.key"), 2, "another certificate");
    }

    private static Node.Builder builder(String name) {
        return Node.named(name)
                .port(0)
                .profile(Profile.LOCAL)
                .data(directory.resolve(name))
                .web(0)
                .entity(Till.class, Till::new)
                .api(0, api -> api.expose(Till.class, Till.Reset.class));
    }

    /** Runs a command that needs the token. */
    private static CtlRun ids(Object url, String options) {
        return run("ids Till --token-file ~token --url " + url + " " + options);
    }

    private static CtlRun ask(Object url, String options) {
        return run("ask Till a Reset --api-url " + url + " " + options);
    }

    private static CtlRun run(String command) {
        return CtlRun.in(
                Map.of(),
                Arrays.stream(command.split(" ", -1))
                        .map(argument -> argument.startsWith("~") ? file(argument.substring(1)) : argument)
                        .toArray(String[]::new));
    }

    private static void assertSucceeds(CtlRun run) {
        assertThat(run.code()).as(run.toString()).isZero();
    }

    private static String file(String name) {
        return directory.resolve(name).toString();
    }

    private static String read(String name) throws IOException {
        return Files.readString(directory.resolve(name));
    }

    private static void issue(String name, String options) throws Exception {
        create(name, options + " -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE");
    }

    private static void create(String name, String options) throws Exception {
        openssl("req -x509 -noenc -subj /CN=" + name + " -keyout " + name + ".key -out " + name + ".crt -newkey "
                + options);
    }

    private static void requireOpenSsl() throws IOException, InterruptedException {
        try {
            openssl("version");
        } catch (IOException notInstalled) {
            abort("openssl is not installed");
        }
        if (!read("openssl.log").matches("(?s)OpenSSL [3-9].*")) {
            abort("OpenSSL 3 or later is needed");
        }
    }

    private static void openssl(String arguments) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(("openssl " + arguments).split(" ", -1))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("openssl.log").toFile())
                .start();
        assertThat(process.waitFor()).as(arguments).isZero();
    }
}
