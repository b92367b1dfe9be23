package dev.muster.spring.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.WireBean;
import dev.muster.spring.EntityComponent;
import dev.muster.spring.NodeCustomizer;
import dev.muster.spring.api.RunningApi.Stack;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

@Timeout(180)
@Tag("real-time")
@Tag("extended")
class ExistingClassesTest {
    @WireBean
    static final class Note {
        @JsonProperty("author_name")
        public String author;

        public JsonNode extraData;
    }

    @EntityComponent
    static final class Board extends DurableEntity<Board, Note> {
        record Pin(Note note) implements Request<Board, Note> {}

        Board() {
            super(new Note());
            on(Pin.class, pin -> save(pin.note()).thenReply(saved -> saved));
        }
    }

    @EnableAutoConfiguration
    @Import(Board.class)
    static class Application {
        @Bean
        NodeCustomizer api() {
            return node -> node.api(api -> api.expose(Board.class, Board.Pin.class));
        }
    }

    @Test
    void annotations_name_the_properties_of_a_bean_and_the_settings_of_spring_do_not(@TempDir Path data) {
        String note = "{\"author_name\":\"ann\",\"extraData\":{\"a\":[1]}}";

        try (RunningApi app = RunningApi.start(
                Application.class,
                Stack.SERVLET,
                data,
                RunningApi.newClient().build(),
                "spring.jackson.property-naming-strategy=KEBAB_CASE")) {
            assertThat(app.send(app.post("/entities/Board/b/Pin", "{\"note\":" + note + "}")
                            .header("Muster-Timeout-Ms", "60000")))
                    .isEqualTo("200 " + note);
        }
    }

    abstract static class Anonymous {
        @JsonIgnore
        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        public String author;
    }

    @EnableAutoConfiguration
    @Import(Board.class)
    static class MaskingApplication {
        @Bean
        NodeCustomizer api() {
            return node -> node.api(api -> api.expose(Board.class, Board.Pin.class));
        }

        @Bean
        ObjectMapper mapper() {
            return new ObjectMapper().addMixIn(Note.class, Anonymous.class);
        }
    }

    @Test
    void an_application_does_not_start_if_its_mapper_hides_an_exposed_property(@TempDir Path data) {
        assertThatThrownBy(() -> RunningApi.start(
                                MaskingApplication.class,
                                Stack.SERVLET,
                                data,
                                RunningApi.newClient().build())
                        .close())
                .hasStackTraceContaining("omits or changes its property author_name");
    }
}
