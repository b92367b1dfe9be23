package dev.muster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.Counters;
import dev.muster.runtime.Node;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Tag("real-time")
@Tag("extended")
class OwnNodeTest {
    @Test
    void no_node_is_created_if_the_application_defines_its_own() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(MusterAutoConfiguration.class))
                .withBean(Node.class, () -> Node.named("own").start())
                .run(context -> {
                    context.getBean(Counters.class).get("clicks").increment();

                    assertThat(context).hasSingleBean(Node.class);
                    assertThat(context.getBean(Node.class)
                                    .counters()
                                    .get("clicks")
                                    .value())
                            .isEqualTo(1);
                });
    }
}
