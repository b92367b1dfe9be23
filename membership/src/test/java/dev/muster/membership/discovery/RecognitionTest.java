package dev.muster.membership.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.HostName;
import java.io.IOException;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RecognitionTest {
    private static final ContactPoint SELF = new ContactPoint("app-1", 7_000);

    @Test
    void a_node_finds_itself_under_another_name_and_says_so() throws IOException {
        Recognition recognition = listed("127.0.0.1", "127.0.0.1");

        Discovery.Answer answer = recognition.ask();

        assertThat(answer.contacts()).containsExactly(new ContactPoint("127.0.0.1", 7_001), SELF);
        assertThat(answer.complaints())
                .containsExactly(
                        "127.0.0.1:7000 is this node, which others reach as app-1:7000 only: write one name for it"
                                + " in muster.host and where its contact points are");
        assertThat(recognition.aliases()).containsExactly(HostName.of("127.0.0.1"));
    }

    @Test
    void a_node_that_listens_everywhere_finds_itself_at_each_address_of_its_machine() throws IOException {
        assertThat(listed("127.0.0.1", "0.0.0.0").ask().contacts()).contains(SELF);
    }

    @Test
    void names_are_looked_up_once_the_source_has_answered() throws IOException {
        Recognition recognition = listed("localhost", "127.0.0.1");

        assertThat(recognition.ask().contacts()).doesNotContain(SELF);
        assertThat(recognition.ask().contacts()).contains(SELF);
    }

    @Test
    void another_node_of_the_machine_is_no_self() throws IOException {
        assertThat(listed("127.0.0.2", "127.0.0.1").ask().complaints()).isEmpty();
    }

    private static Recognition listed(String host, String bindHost) {
        return new Recognition(
                Discovery.listed(new TreeSet<>(List.of(new ContactPoint(host, 7_000), new ContactPoint(host, 7_001)))),
                SELF,
                new ContactPoint(bindHost, 7_000));
    }
}
