package dev.muster.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

import dev.muster.crdt.Counters;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;

@ExtendWith(OutputCaptureExtension.class)
@Tag("real-time")
@Tag("extended")
class StartFailuresTest {
    private final CapturedOutput output;

    StartFailuresTest(CapturedOutput output) {
        this.output = output;
    }

    @Test
    void an_unknown_key_is_reported_with_a_suggestion_and_without_a_stack_trace() {
        assertThat(reportOf(Muster.class, "--muster.join-timeuot=5s"))
                .contains("Muster did not start: the setting muster.join-timeuot does not exist;"
                        + " did you mean muster.join-timeout?")
                .doesNotContain("\tat ");
    }

    @Test
    void a_list_is_rejected_for_a_single_valued_setting() {
        assertThat(reportOf(Muster.class, "--muster.port[0]=1", "--muster.port[1]=2"))
                .contains("muster.port must be one value, was the list [1, 2]")
                .doesNotContain("hardcoded");
    }

    @Test
    void an_entity_must_not_be_a_singleton() {
        assertThat(reportOf(Lamp.class)).contains("is a singleton or has another shared scope", "@EntityComponent");
    }

    @Test
    void an_entity_class_must_have_only_one_bean() {
        assertThat(reportOf(TwoLamps.class)).contains("both have the entity class Lamp");
    }

    @Test
    void an_entity_must_not_be_a_proxy() {
        assertThat(reportOf(ProxiedLamp.class)).contains("a proxy around the entity 'lamp'");
    }

    @Test
    void an_entity_that_injects_the_node_fails_startup_with_the_alternatives() {
        assertThat(reportOf(LampWithNode.class))
                .contains("the entity 'lamp' is instantiated before", "ObjectProvider<Node>");
    }

    @Test
    void replicated_data_cannot_be_used_in_an_entity_constructor() {
        assertThat(reportOf(LampThatCounts.class)).contains("call them in handlers, not in constructors");
    }

    @Test
    void settings_for_a_type_that_is_not_a_bean_are_rejected() {
        assertThat(reportOf(SettingsWithoutLamp.class)).contains("has settings for Lamp, which is not a bean");
    }

    @Test
    void the_node_starts_with_the_customized_entity_settings() {
        assertThat(reportOf(RememberedLamp.class, "--muster.data=pom.xml/data")).contains("pom.xml/data");
    }

    @Test
    void entities_of_a_type_that_the_node_does_not_host_cannot_be_injected() {
        assertThat(reportOf(SwitchWithoutLamp.class)).contains("injects Entities<Lamp>, but the node does not host");
    }

    private String reportOf(Class<?> source, String... arguments) {
        SpringApplicationBuilder application =
                new SpringApplicationBuilder(Muster.class, source).web(WebApplicationType.NONE);
        assertThatException().isThrownBy(() -> application.run(arguments).close());
        assertThat(output).contains("APPLICATION FAILED TO START");
        return output.getAll();
    }

    @ImportAutoConfiguration(MusterAutoConfiguration.class)
    static class Muster {}

    public static class Lamp extends Entity<Lamp> {
        public sealed interface Command<R> extends Request<Lamp, R> permits Flip {}

        public record Flip() implements Command<Void> {}

        public Lamp() {
            on(Flip.class, flip -> done());
        }
    }

    static class TwoLamps {
        @Bean
        @Scope("prototype")
        Lamp left() {
            return new Lamp();
        }

        @Bean
        @Scope("prototype")
        Lamp right() {
            return new Lamp();
        }
    }

    static class ProxiedLamp {
        @Bean
        @Scope("prototype")
        Lamp lamp() {
            return (Lamp) new ProxyFactory(new Lamp()).getProxy();
        }
    }

    static class LampWithNode {
        @Bean
        @Scope("prototype")
        Lamp lamp(Node node) {
            return new Lamp();
        }
    }

    static class LampThatCounts {
        @Bean
        @Scope("prototype")
        Lamp lamp(Counters counters) {
            counters.get("lamps").increment();
            return new Lamp();
        }
    }

    static class SettingsWithoutLamp {
        @Bean
        NodeCustomizer settings() {
            return NodeCustomizer.entitySettings(Lamp.class, settings -> settings);
        }
    }

    /** A lamp needs a journal only if it is a remembered entity. */
    static class RememberedLamp {
        @Bean
        @Scope("prototype")
        Lamp lamp() {
            return new Lamp();
        }

        @Bean
        NodeCustomizer settings() {
            return NodeCustomizer.entitySettings(Lamp.class, settings -> settings.withRemember(Remember.ENTITIES));
        }
    }

    static class SwitchWithoutLamp {
        @Bean
        Runnable lightSwitch(Entities<Lamp> lamps) {
            return () -> lamps.get("hall").tell(new Lamp.Flip());
        }
    }
}
