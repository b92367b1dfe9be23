package dev.muster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.mock.env.MockEnvironment;

@Tag("extended")
class UnaskedCassandraFilterTest {
    @ParameterizedTest(name = "{0} => {1}")
    @CsvSource({"muster.store, false", "spring.cassandra.keyspace-name, true"})
    void boot_opens_a_session_only_if_the_application_sets_cassandra_properties(String property, boolean isOpened) {
        UnaskedCassandraFilter filter = new UnaskedCassandraFilter();
        filter.setEnvironment(new MockEnvironment().withProperty(property, "cassandra"));

        String[] configurations = {
            "org.springframework.boot.autoconfigure.cassandra.CassandraAutoConfiguration", "com.example.Other", null
        };

        assertThat(filter.match(configurations, null)).containsExactly(isOpened, true, true);
    }
}
