package dev.muster.runtime.join;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

class RenewalTest {
    private static Authorities authorities;

    private final Logger log = (Logger) LoggerFactory.getLogger(OwnCertificates.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private TlsSettings files;
    private Renewal renewal;

    @BeforeAll
    static void make_certificates(@TempDir Path folder) throws Exception {
        authorities = new Authorities(folder);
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
        files = Authorities.storesIn(folder);
        Files.write(files.keyStore(), authorities.keyStore("first"));
        Files.write(files.trustStore(), authorities.trustStore("ours"));
        renewal = new Renewal(files);
        lines.start();
        log.setLevel(Level.WARN);
        log.setAdditive(false);
        log.addAppender(lines);
    }

    @AfterEach
    void end() {
        log.detachAppender(lines);
        log.setAdditive(true);
        log.setLevel(null);
    }

    @Test
    void a_new_certificate_is_taken_without_a_warning_also_if_its_file_has_the_former_time() throws Exception {
        FileTime written = Files.getLastModifiedTime(files.keyStore());
        Files.write(files.keyStore(), authorities.keyStore("second"));
        Files.setLastModifiedTime(files.keyStore(), written);

        lookOften(Instant.now());

        assertThat(inUse()).isEqualTo("CN=second");
        assertThat(renewal.stores().expiry()).isEqualTo(endOf("second"));
        assertThat(warnings()).isEmpty();
    }

    @Test
    void a_copy_that_is_under_way_is_waited_for() throws Exception {
        byte[] whole = authorities.keyStore("second");

        for (int length : new int[] {0, 100, whole.length}) {
            Files.write(files.keyStore(), Arrays.copyOf(whole, length));
            renewal.look(Instant.now());
        }
        renewal.look(Instant.now());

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
    void what_cannot_be_used_is_refused_with_one_warning_until_something_better_comes(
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
                .startsWith("Goes on with the former TLS stores")
                .contains(files.keyStore().toString(), reason);
    }

    @Test
    void a_trust_store_that_is_gone_or_lacks_the_own_authority_is_refused() throws Exception {
        TlsStores former = renewal.stores();

        Files.delete(files.trustStore());
        lookOften(Instant.now());
        Files.write(files.trustStore(), authorities.trustStore("theirs"));
        lookOften(Instant.now());

        assertThat(renewal.stores()).isSameAs(former);
        assertThat(warnings())
                .satisfiesExactly(
                        line -> assertThat(line).contains("cannot read the TLS store " + files.trustStore()),
                        line -> assertThat(line).contains("its authority must be in the trust store"));
    }

    @Test
    @Tag("slow")
    void a_certificate_from_a_clock_that_is_ahead_is_taken_when_its_time_has_come() throws Exception {
        Instant begin = authorities.certificate("second").getNotBefore().toInstant();
        Files.write(files.keyStore(), authorities.keyStore("second"));

        lookOften(begin.minusSeconds(5));
        assertThat(inUse()).isEqualTo("CN=first");
        lookOften(begin);

        assertThat(inUse()).isEqualTo("CN=second");
        assertThat(warnings()).singleElement().asString().contains("is valid only from " + begin);
    }

    @Test
    @Tag("slow")
    void another_authority_in_one_step_is_taken_with_a_word_about_the_other_nodes() throws Exception {
        Files.write(files.keyStore(), authorities.keyStore("stranger"));
        Files.write(files.trustStore(), authorities.trustStore("theirs"));

        lookOften(Instant.now());

        assertThat(inUse()).isEqualTo("CN=stranger");
        assertThat(warnings()).singleElement().asString().endsWith("give the new ones to all nodes now");
    }

    @Test
    void a_key_that_is_added_beside_the_former_one_takes_its_place() throws Exception {
        Files.write(files.keyStore(), authorities.keyStore("expired", "second", "first"));

        lookOften(Instant.now());

        X509KeyManager keys = (X509KeyManager) renewal.stores().keyManagers()[0];
        assertThat(keys.getClientAliases("EC", null)).containsExactly("second");
    }

    @Test
    @Tag("slow")
    void a_certificate_ends_with_the_authority_between_it_and_the_root() throws Exception {
        Files.write(files.keyStore(), authorities.keyStore("twig"));

        lookOften(Instant.now());

        assertThat(inUse()).isEqualTo("CN=twig");
        assertThat(renewal.stores().expiry()).isEqualTo(endOf("branch"));
    }

    @Test
    void the_end_of_a_certificate_is_told_once_a_day_for_two_weeks_and_when_it_has_come() throws Exception {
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
            renewal.look(now);
        }
    }

    private String inUse() {
        return renewal.stores().certificate().getSubjectX500Principal().getName();
    }

    private static Instant endOf(String name) throws Exception {
        return authorities.certificate(name).getNotAfter().toInstant();
    }

    private List<String> warnings() {
        return lines.list.stream()
                .filter(line -> line.getLevel().equals(Level.WARN))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }
}
