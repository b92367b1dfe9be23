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
public @interface MusterTest {}
