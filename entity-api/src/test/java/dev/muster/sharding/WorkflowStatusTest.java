package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.sharding.WorkflowStatus.Phase;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class WorkflowStatusTest {
    private static final WorkflowStatus STUCK =
            new WorkflowStatus(Phase.STUCK, "charge", Instant.EPOCH, "java.net.ConnectException: secret");

    @Test
    void the_mapper_of_an_application_does_not_write_the_detail() throws IOException {
        ObjectMapper second = new ObjectMapper()
                .registerModule(new SimpleModule().addSerializer(Instant.class, ToStringSerializer.instance));
        WorkflowResult<String> result = new WorkflowResult<>(STUCK, "plan");

        assertThat(second.writeValueAsString(result))
                .contains("\"phase\":\"STUCK\"", "\"reason\":\"\"")
                .doesNotContain("secret");
        assertThat(new JsonMapper().writeValueAsString(result))
                .contains("\"phase\":\"STUCK\"", "\"reason\":\"\"")
                .doesNotContain("secret");
    }

    @Test
    void the_mapper_of_an_application_reads_what_it_has_written() {
        JsonMapper mapper = new JsonMapper();
        WorkflowStatus undone = new WorkflowStatus(Phase.UNDONE, "", Instant.EPOCH, "sold out");

        assertThat(mapper.readValue(mapper.writeValueAsString(undone), WorkflowStatus.class))
                .isEqualTo(undone);
    }

    @Test
    void the_detail_is_stored_under_the_name_that_earlier_releases_have_used() {
        TypeCodec codec = TypeCodec.of(WorkflowStatus.class);

        assertThat(WireCodec.readTree(codec.encode(STUCK).bytes())
                        .path("reason")
                        .asText())
                .isEqualTo(STUCK.detail());
        assertThat(codec.decode(codec.encode(STUCK))).isEqualTo(STUCK);
    }
}
