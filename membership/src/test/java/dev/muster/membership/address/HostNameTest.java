package dev.muster.membership.address;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostNameTest {
    @ParameterizedTest(name = "{0} => {1}")
    @CsvSource({
        "App-1, app-1",
        "app-1., app-1",
        "' app-1 ', app-1",
        "localhost, 127.0.0.1",
        "LOCALHOST, 127.0.0.1",
        "::1, [0:0:0:0:0:0:0:1]",
        "[0:0:0:0:0:0:0:1], [0:0:0:0:0:0:0:1]",
        "[FD00::5], [fd00:0:0:0:0:0:0:5]",
        "10.0.0.5, 10.0.0.5"
    })
    void an_address_has_one_normal_form(String written, String normal) {
        assertThat(HostName.canonicalize(new ContactPoint(written, 1))).isEqualTo(new ContactPoint(normal, 1));
    }

    @ParameterizedTest(name = "{0}, {1} => {2}")
    @CsvSource({
        "localhost, 127.0.0.1, true",
        "::1, localhost, true",
        "127.0.0.1, 127.0.0.2, false",
        "localhost, 10.0.0.5, false",
        "App-1, app-1., true"
    })
    void localhost_is_the_same_host_as_any_loopback_address(String one, String other, boolean isSame) {
        assertThat(HostName.of(one).isSameAs(HostName.of(other))).isEqualTo(isSame);
    }

    @ParameterizedTest(name = "{0} => {1}")
    @CsvSource({"node-1, true", "10.0.0.5, true", "::1, true", "node_1, false", "a..b, false", "node.1, false"})
    void accepts_only_hosts_that_are_valid_in_a_uri(String host, boolean fits) {
        assertThat(HostName.of(host).isValidInUri()).isEqualTo(fits);
    }
}
