package dev.muster.spring.test;

import dev.muster.spring.MusterAutoConfiguration;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.autoconfigure.OverrideAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTestContextBootstrapper;
import org.springframework.test.context.BootstrapWith;
import org.springframework.test.context.ContextCustomizerFactories;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/**
 * A test slice that starts an {@linkplain AutoConfigureTestNode isolated node} with the application's entities and
 * {@link dev.muster.spring.NodeCustomizer}s, but without a web server or other components. Provide the entities'
 * dependencies with {@code @MockitoBean} or {@code @Import}.
 *
 * <pre>{@code
 * @MusterTest
 * @Import(Prices.class)
 * class CartTest {
 *     @Autowired Entities<Cart> carts;
 *
 *     @Test
 *     void adds_an_item() {
 *         assertThat(carts.get("ann").await(new Cart.Add("tea")).items()).isEqualTo(1);
 *     }
 * }
 * }</pre>
 *
 * <p>Requires {@code spring-boot-starter-test}.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@BootstrapWith(SpringBootTestContextBootstrapper.class)
@ExtendWith(SpringExtension.class)
@OverrideAutoConfiguration(enabled = false)
@ContextCustomizerFactories(MusterTestSlice.class)
@ImportAutoConfiguration(MusterAutoConfiguration.class)
@AutoConfigureTestNode
public @interface MusterTest {
    /**
     * Whether a real node starts; true by default. If false, the test can inject the application's
     * {@link dev.muster.runtime.Node.Builder}, with its entity beans, properties and customizers applied, and run it in
     * an {@link dev.muster.runtime.ApplicationKit}. Each injection gets a new builder.
     *
     * <pre>{@code
     * @MusterTest(startNode = false)
     * class CheckoutTest {
     *     @MockitoBean Prices prices;
     *     @Autowired Node.Builder node;
     *
     *     @Test
     *     void survives_faults() {
     *         ApplicationKit.explore(100, () -> node, app -> { ... });
     *     }
     * }
     * }</pre>
     *
     * <p>Injected {@link dev.muster.spring.Entities} and {@link dev.muster.runtime.ViewQuery}s then lead to the kit that is open on the calling thread. There is
     * no {@code Node} bean, and the beans for replicated data throw {@link IllegalStateException} unless they are
     * mocked.
     */
    boolean startNode() default true;
}
