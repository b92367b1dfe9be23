package dev.muster.membership.address;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressLineTest {
    @ParameterizedTest(name = "{0} => {1}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "10.0.0.1:7355 | 10.0.0.1:7355",
                "10.0.0.1:7355, | 10.0.0.1:7355",
                "\"10.0.0.1:7355\" | 10.0.0.1:7355",
                "'a:1','b:2' | a:1 b:2",
                "10.0.0.1 :7355 | 10.0.0.1:7355",
                "a:1 b:2;c:3 | a:1 b:2 c:3",
                "10.0.0.1;7355 | 10.0.0.1:7355",
                "- 10.0.0.1:7355 | 10.0.0.1:7355",
                "seeds=10.0.0.1:7355 | 10.0.0.1:7355",
                "[::1]:7355 | [::1]:7355",
                "App-1.:7355 | App-1.:7355"
            })
    void parses_unambiguous_address_formats(String line, String addresses) {
        AddressLine read = AddressLine.parse(line);

        assertThat(read.errors()).isEmpty();
        assertThat(read.contacts()).extracting(ContactPoint::toString).containsExactly(addresses.split(" "));
    }

    @Test
    void strips_invisible_characters_tabs_and_line_endings() {
        assertThat(AddressLine.parse("\uFEFFa:1\r").contacts()).containsExactly(new ContactPoint("a", 1));
        assertThat(AddressLine.parse("\u00A0a\t7355 ").contacts()).containsExactly(new ContactPoint("a", 7355));
    }

    @ParameterizedTest(name = "{0} => {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "10.0.0.1 | must be host:port with a port between 1 and 65535, was '10.0.0.1'",
                "a:65536 | must be host:port with a port between 1 and 65535, was 'a:65536'",
                "::1:7355 | must have the IPv6 address in brackets, followed by the port, as in "
                        + "[::1]:7355, was '::1:7355'",
                "http://a:80 | must be host:port without a scheme, using the node's cluster port, "
                        + "was 'http://a:80'",
                "node_1:7355 | must have a host name that is valid in a URI: dot-separated labels of "
                        + "letters, digits and dashes (no underscores), with the last label starting with a "
                        + "letter, was 'node_1:7355'"
            })
    void reports_an_error_for_ambiguous_or_invalid_addresses(String line, String fault) {
        AddressLine read = AddressLine.parse(line);

        assertThat(read.contacts()).isEmpty();
        assertThat(read.errors()).containsExactly(fault);
    }
}
