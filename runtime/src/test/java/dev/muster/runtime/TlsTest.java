package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.join.PeerCertificates;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests TLS between nodes with real certificates, which keytool issues from a test certificate authority. */
@Tag("real-time")
class TlsTest {
    private static final String PASSWORD = "not-a-secret";

    @TempDir
    private static Path keys;

    private static Node seed;

    @BeforeAll
    static void make_keys_and_start() throws Exception {
        keytool("-genkeypair -alias ca -keyalg EC -dname CN=authority -ext bc:c -keystore ca.p12");
        keytool("-exportcert -alias ca -rfc -file ca.pem -keystore ca.p12");
        keytool("-importcert -noprompt -alias ca -file ca.pem -keystore trust.p12");
        keytool("-genkeypair -alias node -keyalg EC -dname CN=node -keystore node.p12");
        keytool("-certreq -alias node -file node.csr -keystore node.p12");
        keytool("-gencert -alias ca -rfc -infile node.csr -outfile node.pem -keystore ca.p12");
        keytool("-importcert -noprompt -alias ca -file ca.pem -keystore node.p12");
        keytool("-importcert -noprompt -alias node -file node.pem -keystore node.p12");
        keytool(
                "-genkeypair -alias node -keyalg EC -dname CN=former -startdate -10d -validity 5 -keystore expired.p12");
        keytool("-exportcert -alias node -file expired.pem -keystore expired.p12");
        keytool("-genkeypair -alias stranger -keyalg EC -dname CN=stranger -keystore stranger.p12");
        keytool("-importcert -noprompt -alias ca -file ca.pem -keystore stranger.p12");
        seed = Node.named("demo").tls(keysIn("node.p12")).start();
    }

    @AfterAll
    static void stop() {
        seed.close();
    }

    @Test
    void nodes_with_certificates_of_one_authority_form_a_cluster() {
        try (Node second =
                Node.named("demo").tls(keysIn("node.p12")).seeds(seedAddress()).start()) {
            assertThat(second.membership().members()).hasSize(2);
        }
    }

    @Test
    void a_peer_whose_certificate_the_authority_has_not_signed_is_refused() {
        assertThatThrownBy(() -> Node.named("demo")
                        .tls(new TlsSettings(
                                keys.resolve("stranger.p12"), keys.resolve("stranger.p12"), () -> PASSWORD))
                        .seeds(seedAddress())
                        .joinTimeout(Duration.ofSeconds(2))
                        .start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("does not accept this node's TLS certificate");
        assertThat(seed.membership().members())
                .extracting(member -> member.node())
                .doesNotHaveDuplicates()
                .contains(seed.self().node());
    }

    @Test
    @Tag("slow")
    void a_peer_without_tls_is_rejected() {
        assertThatThrownBy(() -> Node.named("demo")
                        .seeds(seedAddress())
                        .joinTimeout(Duration.ofSeconds(2))
                        .start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("no seed of " + seedAddress() + " answered");
    }

    @Test
    void a_node_whose_own_trust_store_would_refuse_it_does_not_start() {
        assertThatThrownBy(() -> Node.named("demo").tls(keysIn("stranger.p12")).start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("its authority must be in the trust store");
    }

    @Test
    void a_store_that_cannot_be_opened_fails_the_start() {
        TlsSettings wrongPassword =
                new TlsSettings(keys.resolve("node.p12"), keys.resolve("trust.p12"), () -> "something else");
        assertThatThrownBy(() -> Node.named("demo").tls(wrongPassword).start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining(
                        "cannot open the TLS store " + keys.resolve("node.p12") + ": the password is wrong")
                .hasMessageNotContaining("something else");

        assertThatThrownBy(() -> Node.named("demo").tls(keysIn("absent.p12")).start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("cannot read the TLS store " + keys.resolve("absent.p12"));
    }

    @Test
    void a_key_store_without_a_key_or_with_an_expired_certificate_fails_the_start() {
        assertThatThrownBy(() -> Node.named("demo").tls(keysIn("trust.p12")).start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining(
                        "the TLS store " + keys.resolve("trust.p12") + " has certificates, but no private key");
        assertThatThrownBy(() -> Node.named("demo").tls(keysIn("expired.p12")).start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining(
                        "the certificate in the TLS store " + keys.resolve("expired.p12") + " expired at ");
    }

    @Test
    void the_message_for_a_rejected_certificate_has_its_subject_and_the_reason() throws Exception {
        X509Certificate former;
        try (InputStream file = Files.newInputStream(keys.resolve("expired.pem"))) {
            former = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(file);
        }
        Instant end = former.getNotAfter().toInstant();

        assertThat(PeerCertificates.describeRejection(former, null, end.plusSeconds(1), new CertificateException("no")))
                .startsWith("Rejected an incoming connection: its certificate [CN=former], serial number ")
                .endsWith(", expired at " + end + "; give that node a new one");
        assertThat(PeerCertificates.describeRejection(
                        former, "a:1", end.minusSeconds(1), new CertificateException("no")))
                .startsWith("Rejected the node at a:1: its certificate [CN=former], serial number ")
                .endsWith(
                        "is not signed by an authority in this node's trust store, or that authority has expired (no)");
    }

    private static String seedAddress() {
        return seed.self().node().address();
    }

    private static TlsSettings keysIn(String keyStore) {
        return new TlsSettings(keys.resolve(keyStore), keys.resolve("trust.p12"), () -> PASSWORD);
    }

    private static void keytool(String arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.add("-J-XX:TieredStopAtLevel=1");
        command.addAll(List.of(arguments.split(" ", -1)));
        command.addAll(List.of("-storepass", PASSWORD));
        Process process = new ProcessBuilder(command)
                .directory(keys.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }
}
