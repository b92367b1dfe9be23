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

class DiscoveryTest {
    @TempDir
    private Path folder;

    @Test
    void a_file_has_one_contact_point_a_line_and_what_is_none_is_named_by_its_line() throws IOException {
        Path file = Files.writeString(
                folder.resolve("contacts"),
                "# first nodes\n\n 10.0.0.1:7000 \n10.0.0.2:7001 # the second\nnowhere\n10.0.0.3:0\n[::1]:7002\n");

        Discovery.Answer answer = new FileDiscovery(file).ask();

        assertThat(answer.contacts())
                .extracting(ContactPoint::toString)
                .containsExactly("10.0.0.1:7000", "10.0.0.2:7001", "[::1]:7002");
        assertThat(answer.complaints())
                .containsExactly(
                        file
                                + " line 5 must be host:port with a port between 1 and 65535, was 'nowhere'; it is left out",
                        file
                                + " line 6 must be host:port with a port between 1 and 65535, was '10.0.0.3:0'; it is left"
                                + " out");
    }

    @Test
    void a_file_is_read_as_windows_and_people_write_it() throws IOException {
        String text =
                "\uFEFF; the first\r\n10.0.0.1:7000,\r\n// 10.0.0.9:7000\r\n- \"10.0.0.2:7000\"\r\n10.0.0.3\t7000\r\n";
        Path file = Files.writeString(folder.resolve("contacts"), text);
        Path utf16 = Files.writeString(folder.resolve("contacts16"), text, StandardCharsets.UTF_16LE);

        for (Path written : List.of(file, utf16)) {
            Discovery.Answer answer = new FileDiscovery(written).ask();

            assertThat(answer.complaints()).isEmpty();
            assertThat(answer.contacts())
                    .extracting(ContactPoint::toString)
                    .containsExactly("10.0.0.1:7000", "10.0.0.2:7000", "10.0.0.3:7000");
        }
    }

    @Test
    void a_file_is_read_anew_and_one_that_is_gone_or_too_long_is_no_answer() throws IOException {
        Path file = Files.writeString(folder.resolve("contacts"), "a:1\n");
        Discovery discovery = new FileDiscovery(file);
        assertThat(discovery.ask().contacts()).containsExactly(new ContactPoint("a", 1));

        Files.writeString(file, "b:1\n");
        assertThat(discovery.ask().contacts()).containsExactly(new ContactPoint("b", 1));

        Files.writeString(file, "#".repeat(65_537));
        assertThatThrownBy(discovery::ask).isInstanceOf(IOException.class).hasMessageContaining("more than 64 KiB");
        Files.delete(file);
        assertThatThrownBy(discovery::ask)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("cannot read contact points from " + file);
    }

    @Test
    void a_file_that_is_something_else_is_not_copied_into_the_log() throws IOException {
        Path file = Files.writeString(folder.resolve("contacts"), ("secret".repeat(100) + "\n").repeat(50));

        List<String> complaints = new FileDiscovery(file).ask().complaints();

        assertThat(complaints).hasSize(6).allMatch(line -> line.length() < 300);
        assertThat(complaints.get(5)).isEqualTo("and 45 more lines like these");
    }

    @Test
    void a_name_stands_for_all_its_addresses() throws IOException {
        InetAddress[] addresses = {
            InetAddress.getByAddress("x", new byte[] {10, 0, 0, 2}),
            InetAddress.getByAddress("x", new byte[] {10, 0, 0, 1}),
            InetAddress.getByName("fd00::5")
        };

        Discovery.Answer answer = new DnsDiscovery("x", 7_000, name -> addresses).ask();

        assertThat(answer.contacts())
                .extracting(ContactPoint::toString)
                .containsExactly("10.0.0.1:7000", "10.0.0.2:7000", "[fd00:0:0:0:0:0:0:5]:7000");
        assertThat(answer.complaints()).isEmpty();
    }

    /** The JVM remembers answers by the spelling of the name. */
    @Test
    void each_question_for_a_name_is_spelled_otherwise_so_that_its_answer_is_new() throws IOException {
        Set<String> remembered = new HashSet<>();
        Discovery discovery = new DnsDiscovery("shop-1.example", 7_000, name -> {
            assertThat(name).isEqualToIgnoringCase("shop-1.example");
            return new InetAddress[] {
                InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) (remembered.add(name) ? 1 : 2)})
            };
        });

        for (int i = 0; i < 300; i++) {
            assertThat(discovery.ask().contacts()).containsExactly(new ContactPoint("10.0.0.1", 7_000));
        }
    }

    @Test
    void a_server_that_cares_for_the_spelling_of_a_name_is_asked_for_it_as_given() throws IOException {
        Discovery discovery = new DnsDiscovery("Shop", 7_000, name -> {
            if (!name.equals("Shop")) {
                throw new UnknownHostException(name);
            }
            return new InetAddress[] {InetAddress.getByAddress(new byte[] {10, 0, 0, 1})};
        });

        assertThat(discovery.ask().contacts()).hasSize(1);
    }

    @Test
    void a_name_without_addresses_is_no_answer() {
        Discovery discovery = new DnsDiscovery("x", 7_000, name -> {
            throw new UnknownHostException(name);
        });

        assertThatThrownBy(discovery::ask)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("the name x gave no address");
    }

    @Test
    void a_list_is_its_own_answer() throws IOException {
        TreeSet<ContactPoint> contacts = new TreeSet<>(List.of(new ContactPoint("a", 1)));

        assertThat(Discovery.listed(contacts).ask().contacts()).isEqualTo(contacts);
    }
}
