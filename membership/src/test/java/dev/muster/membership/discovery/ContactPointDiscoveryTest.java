package dev.muster.membership.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.ContactPoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ContactPointDiscoveryTest {
    @TempDir
    private Path folder;

    @Test
    void reads_one_contact_point_per_line_and_reports_invalid_entries_by_line_number() throws IOException {
        Path file = Files.writeString(
                folder.resolve("contacts"),
                "# first nodes\n\n 10.0.0.1:7000 \n10.0.0.2:7001 # the second\nnowhere\n10.0.0.3:0\n[::1]:7002\n");

        ContactPointDiscovery.LookupResult result = new FileDiscovery(file).lookup();

        assertThat(result.contacts())
                .extracting(ContactPoint::toString)
                .containsExactly("10.0.0.1:7000", "10.0.0.2:7001", "[::1]:7002");
        assertThat(result.warnings())
                .containsExactly(
                        "[" + file + "] line 5 must be host:port with a port between 1 and 65535, was 'nowhere'; "
                                + "ignoring this entry",
                        "[" + file + "] line 6 must be host:port with a port between 1 and 65535, was "
                                + "'10.0.0.3:0'; ignoring this entry");
    }

    @Test
    void reads_files_with_windows_encodings_and_loose_formatting() throws IOException {
        String text =
                "\uFEFF; the first\r\n10.0.0.1:7000,\r\n// 10.0.0.9:7000\r\n- \"10.0.0.2:7000\"\r\n10.0.0.3\t7000\r\n";
        Path file = Files.writeString(folder.resolve("contacts"), text);
        Path utf16 = Files.writeString(folder.resolve("contacts16"), text, StandardCharsets.UTF_16LE);

        for (Path written : List.of(file, utf16)) {
            ContactPointDiscovery.LookupResult result = new FileDiscovery(written).lookup();

            assertThat(result.warnings()).isEmpty();
            assertThat(result.contacts())
                    .extracting(ContactPoint::toString)
                    .containsExactly("10.0.0.1:7000", "10.0.0.2:7000", "10.0.0.3:7000");
        }
    }

    @Test
    void rereads_the_file_on_each_lookup_and_fails_if_it_is_missing_or_too_large() throws IOException {
        Path file = Files.writeString(folder.resolve("contacts"), "a:1\n");
        ContactPointDiscovery discovery = new FileDiscovery(file);
        assertThat(discovery.lookup().contacts()).containsExactly(new ContactPoint("a", 1));

        Files.writeString(file, "b:1\n");
        assertThat(discovery.lookup().contacts()).containsExactly(new ContactPoint("b", 1));

        Files.writeString(file, "#".repeat(65_537));
        assertThatThrownBy(discovery::lookup)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("larger than 64 KiB");
        Files.delete(file);
        assertThatThrownBy(discovery::lookup)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("failed to read contact points from [" + file + "]");
    }

    @Test
    void warnings_do_not_copy_an_unrelated_file_into_the_log() throws IOException {
        Path file = Files.writeString(folder.resolve("contacts"), ("secret".repeat(100) + "\n").repeat(50));

        List<String> complaints = new FileDiscovery(file).lookup().warnings();

        assertThat(complaints).hasSize(6).allMatch(line -> line.length() < 300);
        assertThat(complaints.get(5)).isEqualTo("and 45 more lines like these");
    }

    @Test
    void a_dns_name_yields_all_its_addresses() throws IOException {
        InetAddress[] addresses = {
            InetAddress.getByAddress("x", new byte[] {10, 0, 0, 2}),
            InetAddress.getByAddress("x", new byte[] {10, 0, 0, 1}),
            InetAddress.getByName("fd00::5")
        };

        ContactPointDiscovery.LookupResult result = new DnsDiscovery("x", 7_000, name -> addresses).lookup();

        assertThat(result.contacts())
                .extracting(ContactPoint::toString)
                .containsExactly("10.0.0.1:7000", "10.0.0.2:7000", "[fd00:0:0:0:0:0:0:5]:7000");
        assertThat(result.warnings()).isEmpty();
    }

    /** The JVM's DNS cache is keyed by the case-sensitive spelling of the name. */
    @Test
    void each_dns_lookup_uses_a_different_letter_case_to_bypass_the_jvm_cache() throws IOException {
        Set<String> remembered = new HashSet<>();
        ContactPointDiscovery discovery = new DnsDiscovery("shop-1.example", 7_000, name -> {
            assertThat(name).isEqualToIgnoringCase("shop-1.example");
            return new InetAddress[] {
                InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) (remembered.add(name) ? 1 : 2)})
            };
        });

        for (int i = 0; i < 300; i++) {
            assertThat(discovery.lookup().contacts()).containsExactly(new ContactPoint("10.0.0.1", 7_000));
        }
    }

    @Test
    void falls_back_to_the_configured_name_for_a_case_sensitive_dns_server() throws IOException {
        ContactPointDiscovery discovery = new DnsDiscovery("Shop", 7_000, name -> {
            if (!name.equals("Shop")) {
                throw new UnknownHostException(name);
            }
            return new InetAddress[] {InetAddress.getByAddress(new byte[] {10, 0, 0, 1})};
        });

        assertThat(discovery.lookup().contacts()).hasSize(1);
    }

    @Test
    void the_lookup_fails_for_a_dns_name_without_addresses() {
        ContactPointDiscovery discovery = new DnsDiscovery("x", 7_000, name -> {
            throw new UnknownHostException(name);
        });

        assertThatThrownBy(discovery::lookup)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("failed to resolve DNS name [x]");
    }

    @Test
    void a_fixed_list_yields_its_contact_points() throws IOException {
        TreeSet<ContactPoint> contacts = new TreeSet<>(List.of(new ContactPoint("a", 1)));

        assertThat(ContactPointDiscovery.fixed(contacts).lookup().contacts()).isEqualTo(contacts);
    }
}
