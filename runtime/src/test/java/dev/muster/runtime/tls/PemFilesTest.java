package dev.muster.runtime.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.TlsSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests PEM files written by the real OpenSSL 3. Every node certificate is signed by an intermediate authority. */
@Tag("real-time")
@Tag("extended")
class PemFilesTest {
    private static final String PASSWORD = "not-a-secret";
    private static final String P256 = "ec -pkeyopt ec_paramgen_curve:P-256";
    private static final String BOTH_USAGES = "-addext extendedKeyUsage=serverAuth,clientAuth";

    @TempDir
    private static Path folder;

    @BeforeAll
    static void issue_certificates() throws Exception {
        requireOpenSsl();
        String authority = "req -x509 -noenc -days 3650 -newkey " + P256 + " -addext basicConstraints=critical,CA:TRUE";
        openssl(authority + " -subj /CN=root -keyout root.key -out root.crt");
        openssl(authority + " -subj /CN=other -keyout other.key -out other.crt");
        openssl(authority + " -subj /CN=middle -keyout middle.key -out middle.crt -CA root.crt -CAkey root.key");
        write("ca.crt", read("other.crt") + read("root.crt"));
        issue("ec", P256, BOTH_USAGES + " -days 100");
        issue("rsa", "rsa:2048", BOTH_USAGES + " -days 200");
        issue("p521", "ec -pkeyopt ec_paramgen_curve:P-521", BOTH_USAGES);
        issue("ed25519", "ed25519", BOTH_USAGES);
        issue("koblitz", "ec -pkeyopt ec_paramgen_curve:secp256k1", BOTH_USAGES);
        issue("server", P256, "-addext extendedKeyUsage=serverAuth");
        issue("client", P256, "-addext extendedKeyUsage=clientAuth");
        issue("unsigning", P256, "-addext keyUsage=keyAgreement");
        for (String name : List.of("left", "right")) {
            openssl("req -x509 -noenc -addext extendedKeyUsage=serverAuth -newkey " + P256 + " -subj /CN=" + name
                    + " -keyout " + name + ".key -out " + name + ".crt");
        }
        openssl("pkcs8 -topk8 -in ec.key -out encrypted.key -passout pass:" + PASSWORD);
        openssl("pkcs8 -topk8 -scrypt -in ec.key -out scrypt.key -passout pass:" + PASSWORD);
        openssl("pkcs12 -export -nokeys -in root.crt -out nokeys.p12 -passout pass:" + PASSWORD);
        openssl("pkcs12 -export -inkey ec.key -in ec.crt -out ec.p12 -passout pass:" + PASSWORD);
        write("cut.crt", read("root.crt") + read("other.crt").substring(0, 200));
        write("two.key", read("ec.key") + read("rsa.key"));
        write("damaged.key", read("rsa.key").replaceFirst("\n.{64}\n", "\n"));
    }

    @ParameterizedTest(name = "{0}: openssl {1}")
    @CsvSource({
        "rsa, pkey",
        "rsa, rsa -traditional",
        "rsa, rsa -traditional -aes256",
        "rsa, pkcs8 -topk8 -v2 des3",
        "ec, pkey -text",
        "ec, ec",
        "ec, ec -des3",
        "ec, pkcs8 -topk8",
        "ec, pkcs8 -topk8 -v2 aes-128-cbc -v2prf hmacWithSHA1",
        "p521, ec",
        "ed25519, pkey",
        "ed25519, pkcs8 -topk8 -v2 aes-192-cbc -v2prf hmacWithSHA512"
    })
    void a_key_in_any_common_format_completes_a_handshake(String name, String conversion) throws Exception {
        openssl(conversion + " -in " + name + ".key -out converted.key -passout pass:" + PASSWORD);

        assertThat(subjectOf(files("converted.key", name + ".crt", "ca.crt"))).isEqualTo("CN=" + name);
    }

    @ParameterizedTest
    @CsvSource({"ec.key, ec.crt", "rsa.key, rsa.crt", "ec.p12, ''"})
    @EnabledForJreRange(max = JRE.JAVA_21, disabledReason = "later JDKs have elliptic curves in java.base")
    void a_runtime_without_elliptic_curves_is_reported_for_every_kind_of_key(String key, String certificate)
            throws Exception {
        openssl("pkcs12 -export -inkey ec.key -in ec.crt -out ec.p12 -passout pass:" + PASSWORD);

        Process check = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--limit-modules=java.se,jdk.unsupported",
                        "-cp",
                        System.getProperty("java.class.path"),
                        CheckProgram.class.getName(),
                        folder.toString(),
                        key,
                        certificate)
                .redirectErrorStream(true)
                .start();

        assertThat(new String(check.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("StartFailure", "add the module jdk.crypto.ec");
    }

    static final class CheckProgram {
        public static void main(String[] arguments) {
            folder = Path.of(arguments[0]);
            TlsStores.check(files(arguments[1], arguments[2], "ca.crt"));
        }
    }

    @Test
    void a_missing_provider_is_not_blamed_on_the_key() {
        assertThatThrownBy(() -> PemKeys.keyFactoryFor("Absent"))
                .hasMessageContaining("jdk.crypto.ec")
                .hasMessageNotContaining("damaged");
    }

    @Test
    void one_file_may_hold_the_key_and_the_chain_in_any_order_among_other_text() throws Exception {
        openssl("ecparam -name prime256v1 -out parameters.pem");
        openssl("x509 -text -in middle.crt -out described.crt");
        String text =
                read("described.crt") + read("other.crt") + read("parameters.pem") + read("ec.key") + read("ec.leaf");
        write("all.pem", "\uFEFF" + text.replace("\n", " \r\n  "));

        assertThat(subjectOf(files("all.pem", "", "ca.crt"))).isEqualTo("CN=ec");
    }

    @Test
    void a_pkcs12_key_store_works_with_a_pem_trust_store() {
        assertThat(subjectOf(files("ec.p12", "", "ca.crt"))).isEqualTo("CN=ec");
    }

    @ParameterizedTest(name = "{0}, {1}, {2} => {3}")
    @CsvSource({
        "ec.key, '', ca.crt, set muster.tls.certificate",
        "ec.crt, ec.key, ca.crt, it has no private key",
        "rsa.key, ec.crt, ca.crt, replace both files together",
        "ec.key, server.crt, ca.crt, replace both files together",
        "ec.key, ec.leaf, ca.crt, every intermediate authority",
        "ec.key, ec.crt, other.crt, its authority must be in the trust store",
        "ec.key, ec.crt, root.key, set muster.tls.trust-store",
        "ec.key, ec.crt, cut.crt, block 2 has no matching BEGIN and END lines",
        "ec.key, ec.crt, nokeys.p12, set muster.tls.trust-store to a PEM file instead",
        "ec.key, absent.crt, ca.crt, correct muster.tls.certificate",
        "ec.p12, ec.crt, ca.crt, muster.tls.certificate needs a PEM key",
        "two.key, ec.crt, ca.crt, it has 2 private keys",
        "damaged.key, rsa.crt, ca.crt, its private key is damaged",
        "scrypt.key, ec.crt, ca.crt, convert the key with openssl pkcs8",
        "koblitz.key, koblitz.crt, ca.crt, named curve P-256",
        "server.key, server.crt, ca.crt, is not valid for TLS clients",
        "server.key, server.crt, server.leaf, is not valid for TLS clients",
        "client.key, client.crt, ca.crt, is not valid for TLS servers",
        "unsigning.key, unsigning.crt, ca.crt, the key usage digitalSignature"
    })
    void unusable_files_fail_the_start_with_the_cause(String key, String certificate, String trusted, String cause) {
        assertThatThrownBy(() -> TlsStores.check(files(key, certificate, trusted)))
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining(cause);
    }

    @ParameterizedTest(name = "[{0}] => {1}")
    @CsvSource({"'', is encrypted; set muster.tls.password", "wrong, the password does not decrypt"})
    void a_missing_password_is_distinguished_from_a_wrong_one(String password, String cause) {
        TlsSettings tls = files("encrypted.key", "ec.crt", "ca.crt").withPassword(() -> password);

        assertThatThrownBy(() -> TlsStores.check(tls))
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining(cause);
    }

    @ParameterizedTest
    @CsvSource({"left, left.crt, left, left.crt", "left, right.crt, right, left.crt"})
    void nodes_that_trust_each_others_server_certificate_start_and_connect(
            String first, String trustedByFirst, String second, String trustedBySecond) {
        TlsSettings client = files(first + ".key", first + ".crt", trustedByFirst);
        TlsSettings server = files(second + ".key", second + ".crt", trustedBySecond);

        TlsStores.check(client);
        TlsStores.check(server);

        assertThat(open(client).findHandshakeFailure(open(server))).isEmpty();
    }

    @Test
    void a_peer_with_a_server_certificate_is_not_reported_as_unsigned() {
        X509Certificate certificate =
                open(files("server.key", "server.crt", "ca.crt")).certificate();

        String sentence =
                PeerCertificates.describeRejection(certificate, null, Instant.now(), new CertificateException("no"));

        assertThat(sentence).contains("is not valid for TLS clients").doesNotContain("is not signed");
    }

    @Test
    void a_reload_waits_until_the_key_and_the_certificate_match(@TempDir Path secret) throws Exception {
        CertificateReloader reloader = new CertificateReloader(TlsFiles.of(mount(secret, "ec")));

        Files.writeString(secret.resolve("tls.crt"), read("rsa.crt"));
        reloader.poll(Instant.now());
        reloader.poll(Instant.now());
        assertThat(reloader.stores().certificate().getSubjectX500Principal().getName())
                .isEqualTo("CN=ec");
        Files.writeString(secret.resolve("tls.key"), read("rsa.key"));
        reloader.poll(Instant.now());
        reloader.poll(Instant.now());

        assertThat(reloader.stores().certificate().getSubjectX500Principal().getName())
                .isEqualTo("CN=rsa");
    }

    @Test
    @Tag("slow")
    void a_node_follows_an_updated_kubernetes_secret_and_admits_a_peer(@TempDir Path secret) throws Exception {
        Optional<Instant> renewed =
                Optional.of(open(files("rsa.key", "rsa.crt", "ca.crt")).expiry());
        try (Node first = Node.named("demo").tls(mount(secret, "ec")).start()) {
            assertThat(NodeCertificates.of(first.system()).expiry()).isNotEqualTo(renewed);

            mount(secret, "rsa");
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> NodeCertificates.of(first.system()).expiry().equals(renewed));

            try (Node second = Node.named("demo")
                    .tls(files("ed25519.key", "ed25519.crt", "ca.crt"))
                    .seeds(first.self().node().address())
                    .start()) {
                assertThat(second.membership().members()).hasSize(2);
            }
        }
    }

    /**
     * Writes a secret as the kubelet does: into a new directory, followed by an atomic swap of the link {@code ..data}.
     */
    private static TlsSettings mount(Path secret, String name) throws IOException {
        Path version = Files.createDirectory(secret.resolve(".." + name));
        Files.writeString(version.resolve("tls.crt"), read(name + ".crt"));
        Files.writeString(version.resolve("tls.key"), read(name + ".key"));
        Files.writeString(version.resolve("ca.crt"), read("ca.crt"));
        Path link = Files.createSymbolicLink(secret.resolve("..data_tmp"), version.getFileName());
        Files.move(link, secret.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
        for (String file : List.of("tls.crt", "tls.key", "ca.crt")) {
            if (!Files.isSymbolicLink(secret.resolve(file))) {
                Files.createSymbolicLink(secret.resolve(file), Path.of("..data", file));
            }
        }
        return TlsSettings.pem(secret.resolve("tls.crt"), secret.resolve("tls.key"), secret.resolve("ca.crt"));
    }

    private static TlsSettings files(String key, String certificate, String trusted) {
        return new TlsSettings(
                folder.resolve(key),
                folder.resolve(trusted),
                () -> PASSWORD,
                certificate.isEmpty() ? null : folder.resolve(certificate));
    }

    /** Runs the startup checks, including the handshake, and returns the subject of the certificate in use. */
    private static String subjectOf(TlsSettings tls) {
        TlsStores stores = open(tls);
        stores.requireUsable(Instant.now());
        return stores.certificate().getSubjectX500Principal().getName();
    }

    private static TlsStores open(TlsSettings tls) {
        return new TlsStores(
                TlsStores.FileSnapshot.readConsistently(TlsFiles.of(tls)),
                tls.password().get());
    }

    private static void issue(String name, String keyType, String options) throws Exception {
        openssl("req -x509 -noenc -CA middle.crt -CAkey middle.key -addext basicConstraints=CA:FALSE -newkey " + keyType
                + " -subj /CN=" + name + " -keyout " + name + ".key -out " + name + ".leaf " + options);
        write(name + ".crt", read(name + ".leaf") + read("middle.crt"));
    }

    private static void requireOpenSsl() throws InterruptedException {
        try {
            if (!openssl("version").matches("(?s)OpenSSL [3-9].*")) {
                abort("OpenSSL 3 or later is needed");
            }
        } catch (IOException notInstalled) {
            abort("openssl is not installed");
        }
    }

    private static String openssl(String arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("openssl"));
        command.addAll(List.of(arguments.split(" ", -1)));
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    private static String read(String name) throws IOException {
        return Files.readString(folder.resolve(name));
    }

    private static void write(String name, String text) throws IOException {
        Files.writeString(folder.resolve(name), text);
    }
}
