package dev.muster.runtime;

import static dev.muster.runtime.tls.TestCertificates.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.wire.LaneCounters;
import dev.muster.runtime.tls.PeerCertificates;
import dev.muster.runtime.tls.TestCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests TLS between nodes with real certificates, which keytool issues from a test certificate authority. */
@Tag("real-time")
@Tag("extended")
class TlsTest {

    @TempDir
    private static Path keys;

    private static TestCertificates certificates;
    private static Node seed;

    @BeforeAll
    static void make_keys_and_start() throws Exception {
        certificates = new TestCertificates(keys);
        certificates.found("authority");
        certificates.found("other");
        certificates.issue("node", "authority", "-validity 90");
        certificates.issue("former", "authority", "-startdate -10d -validity 5");
        certificates.issue("stranger", "other", "-validity 90");
        Files.write(keys.resolve("trust.p12"), certificates.trustStore("authority"));
        Files.write(keys.resolve("both.p12"), certificates.trustStore("authority", "other"));
        Files.write(keys.resolve("node.p12"), certificates.keyStore("node"));
        Files.write(keys.resolve("expired.p12"), certificates.keyStore("former"));
        Files.write(keys.resolve("stranger.p12"), certificates.keyStore("stranger"));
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
    void nodes_exchange_the_keys_of_their_lease_datagrams_over_tls() {
        try (Node second =
                Node.named("demo").tls(keysIn("node.p12")).seeds(seedAddress()).start()) {
            LaneCounters lane = LaneCounters.of(second.system());

            await().atMost(Duration.ofMinutes(1))
                    .until(() -> lane.datagramsReceived().sum() > 2);
        }
    }

    @Test
    void a_peer_whose_certificate_the_authority_has_not_signed_is_refused() {
        assertThatThrownBy(() -> Node.named("demo")
                        .tls(new TlsSettings(keys.resolve("stranger.p12"), keys.resolve("both.p12"), () -> PASSWORD))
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
        X509Certificate former = certificates.certificate("former");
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
}
