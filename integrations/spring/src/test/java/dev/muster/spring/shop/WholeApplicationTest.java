package dev.muster.spring.shop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.spring.test.AutoConfigureTestNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ConfigurableApplicationContext;

@SpringBootTest(properties = {"spring.main.lazy-initialization=true", "muster.initial-nodes=3"})
@AutoConfigureTestNode
@Tag("real-time")
@Tag("extended")
class WholeApplicationTest {
    @Test
    void an_isolated_node_starts_eagerly_despite_lazy_initialization(
            @Autowired ConfigurableApplicationContext context) {
        assertThat(context.getBeanFactory().containsSingleton("musterNode")).isTrue();

        assertThat(context.getBean(Till.class).add("ada", "tea")).isEqualTo(3);
        assertThat(context.getBean(Node.class).settings().storage().data().toString())
                .contains("muster-test-");
    }
}
