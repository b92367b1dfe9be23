package dev.muster.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.runtime.settings.NodeSettings;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdvertisedHostTest {
    @ParameterizedTest(name = "{0}, listed as {1} => {2}")
    @CsvSource({
        "App-1, App-1, App-1",
        "app-1, App-1, App-1",
        "127.0.0.1, localhost, localhost",
        "::1, [::1], [::1]",
        "0.0.0.0, 127.0.0.1, 127.0.0.1",
        "App-1, b, app-1",
        "localhost, b, 127.0.0.1",
        "10.0.0.5, 127.0.0.1, 10.0.0.5"
    })
    void a_node_advertises_the_spelling_in_the_contact_list_or_else_the_normalized_host(
            String host, String listed, String known) {
        NodeSettings.Address address = new NodeSettings.Address(host, 7_355, "", -1);

        assertThat(AdvertisedHost.choose(
                        address, List.of(new ContactPoint(listed, 7_355), new ContactPoint("x", 7_355))))
                .isEqualTo(known);
    }
}
