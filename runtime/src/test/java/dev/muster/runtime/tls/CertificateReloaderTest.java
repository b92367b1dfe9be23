package dev.muster.runtime.tls;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.muster.runtime.CapturedLog;
import dev.muster.runtime.TlsSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.X509KeyManager;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("real-time")
@Tag("extended")
class CertificateReloaderTest {
    private static TestCertificates authorities;

    @AutoClose
    private final CapturedLog log = CapturedLog.warningsOf(NodeCertificates.class);

    private TlsSettings files;
    private CertificateReloader reloader;

    @BeforeAll
    static void make_certificates(@TempDir Path folder) throws Exception {
        authorities = new TestCertificates(folder);
        authorities.found("ours");
        authorities.found("theirs");
        authorities.issue("first", "ours", "-startdate -1d -validity 100");
        authorities.issue("second", "ours", "-validity 200");
        authorities.issue("expired", "ours", "-startdate -10d -validity 5");
        authorities.issue("server", "ours", "-ext eku=serverAuth");
        authorities.issue("stranger", "theirs", "-validity 100");
        authorities.issue("branch", "ours", "-ext bc:c -validity 50");
        authorities.issue("twig", "branch", "-validity 100");
    }

    @BeforeEach
    void begin(@TempDir Path folder) throws Exception {
        files = TestCertificates.storesIn(folder);
        Files.write(files.keyStore(), authorities.keyStore("first"));
        Files.write(files.trustStore(), authorities.trustStore("ours"));
        reloader = new CertificateReloader(TlsFiles.of(files));
    }

    @Test
    void a_new_certificate_is_loaded_without_a_warning_even_if_the_file_time_is_unchanged() throws Exception {
        FileTime written = Files.getLastModifiedTime(files.keyStore());
        Files.write(files.keyStore(), authorities.keyStore("second"));
        Files.setLastModifiedTime(files.keyStore(), written);

        lookOften(Instant.now());

        assertThat(inUse()).isEqualTo("CN=second");
        assertThat(reloader.stores().expiry()).isEqualTo(endOf("second"));
        assertThat(warnings()).isEmpty();
    }

    @Test
    void rejected_files_are_a_risk_until_they_are_repaired() throws Exception {
        byte[] trusted = Files.readAllBytes(files.trustStore());

        Files.write(files.trustStore(), new byte[0]);
        lookOften(Instant.now());
        assertThat(reloader.findRisks()).singleElement().asString().contains("still trusted");

        Files.write(files.trustStore(), trusted);
        lookOften(Instant.now());
        assertThat(reloader.findRisks()).isEmpty();
    }

    @Test
    void a_file_that_is_still_being_copied_is_not_loaded() throws Exception {
        byte[] whole = authorities.keyStore("second");

        for (int length : new int[] {0, 100, whole.length}) {
            Files.write(files.keyStore(), Arrays.copyOf(whole, length));
            reloader.poll(Instant.now());
        }
        reloader.poll(Instant.now());

        assertThat(inUse()).isEqualTo("CN=second");
        assertThat(warnings()).isEmpty();
    }

    static Stream<Arguments> unusable() throws Exception {
        byte[] good = authorities.keyStore("second");
        return Stream.of(
                Arguments.of("half a file", Arrays.copyOf(good, good.length / 2), "or a part is missing"),
                Arguments.of("no byte", new byte[0], "or a part is missing"),
                Arguments.of("a huge file", new byte[5 << 20], "larger than 4 MiB"),
                Arguments.of("no key", authorities.trustStore("ours"), "but no private key"),
                Arguments.of("an expired one", authorities.keyStore("expired"), "expired at " + endOf("expired")),
                Arguments.of("another authority", authorities.keyStore("stranger"), "would refuse the key"),
                Arguments.of("one for servers only", authorities.keyStore("server"), "would refuse the key"),
                Arguments.of("the key of another", authorities.mixedUp("first", "second"), "would refuse the key"));
    }

    @ParameterizedTest(name = "{0}")
    @Tag("slow")
    @MethodSource("unusable")
    void unusable_files_are_rejected_with_one_warning_until_they_are_replaced(
            String what, byte[] keyStore, String reason) throws Exception {
        Files.write(files.keyStore(), keyStore);
        lookOften(Instant.now());

        assertThat(inUse()).isEqualTo("CN=first");

        Files.write(files.keyStore(), authorities.keyStore("second"));
        lookOften(Instant.now());

        assertThat(inUse()).isEqualTo("CN=second");
        assertThat(warnings())
                .singleElement()
                .asString()
                .startsWith("Keeping the previous TLS stores")
                .contains(files.keyStore().toString(), reason);
    }

    @Test
    void a_trust_store_that_is_missing_or_lacks_the_authority_of_the_node_is_rejected() throws Exception {
        TlsStores former = reloader.stores();

        Files.delete(files.trustStore());
        lookOften(Instant.now());
        Files.write(files.trustStore(), authorities.trustStore("theirs"));
        lookOften(Instant.now());

        assertThat(reloader.stores()).isSameAs(former);
        assertThat(warnings())
                .satisfiesExactly(
                        line -> assertThat(line).contains("cannot read the TLS store " + files.trustStore()),
                        line -> assertThat(line).contains("its authority must be in the trust store"));
    }

    @Test
    @Tag("slow")
    void a_certificate_that_is_not_yet_valid_is_loaded_once_it_becomes_valid() throws Exception {
        Instant begin = authorities.certificate("second").getNotBefore().toInstant();
        Files.write(files.keyStore(), authorities.keyStore("second"));

        lookOften(begin.minusSeconds(5));
        assertThat(inUse()).isEqualTo("CN=first");
        lookOften(begin);

        assertThat(inUse()).isEqualTo("CN=second");
        assertThat(warnings()).singleElement().asString().contains("is not valid until " + begin);
    }

    @Test
    @Tag("slow")
    void switching_the_authority_in_one_step_succeeds_with_a_warning() throws Exception {
        Files.write(files.keyStore(), authorities.keyStore("stranger"));
        Files.write(files.trustStore(), authorities.trustStore("theirs"));

        lookOften(Instant.now());

        assertThat(inUse()).isEqualTo("CN=stranger");
        assertThat(warnings()).singleElement().asString().endsWith("install the new stores on all nodes now");
    }

    @Test
    void a_key_added_next_to_the_old_one_supersedes_it() throws Exception {
        Files.write(files.keyStore(), authorities.keyStore("expired", "second", "first"));

        lookOften(Instant.now());

        X509KeyManager keys = (X509KeyManager) reloader.stores().keyManagers()[0];
        assertThat(keys.getClientAliases("EC", null)).containsExactly("second");
    }

    @Test
    @Tag("slow")
    void the_expiry_is_limited_by_an_intermediate_authority() throws Exception {
        Files.write(files.keyStore(), authorities.keyStore("twig"));

        lookOften(Instant.now());

        assertThat(inUse()).isEqualTo("CN=twig");
        assertThat(reloader.stores().expiry()).isEqualTo(endOf("branch"));
    }

    @Test
    void warns_daily_for_two_weeks_before_the_expiry_and_again_when_it_has_expired() throws Exception {
        Instant end = endOf("first");

        lookOften(end.minus(Duration.ofDays(15)));
        assertThat(warnings()).isEmpty();
        for (long hours : new long[] {14 * 24, 14 * 24 - 23, 13 * 24, 2, 1, 0, -1}) {
            lookOften(end.minus(Duration.ofHours(hours)));
        }

        assertThat(warnings())
                .allMatch(line -> line.contains(" at [" + end + "]"))
                .extracting(line -> line.replaceAll(".*] (expire.) at.*", "$1"))
                .containsExactly("expires", "expires", "expires", "expired");
    }

    private void lookOften(Instant now) {
        for (int i = 0; i < 5; i++) {
            reloader.poll(now);
        }
    }

    private String inUse() {
        return reloader.stores().certificate().getSubjectX500Principal().getName();
    }

    private static Instant endOf(String name) throws Exception {
        return authorities.certificate(name).getNotAfter().toInstant();
    }

    private List<String> warnings() {
        return log.events().stream()
                .filter(line -> line.getLevel().equals(Level.WARN))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }
}
