package dev.muster.runtime;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.WireBean;
import dev.muster.sharding.bridge.ValueCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Gives an application a class loader of its own, as a redeployment or a restart by Spring DevTools does. */
@Tag("real-time")
@Tag("extended")
class ClassUnloadingTest {
    @TempDir
    Path data;

    public static final class Account extends EventSourcedEntity<Account, Account.Balance, Account.Event> {
        public record Balance(long cents, Optional<Event> last) {}

        public sealed interface Event {}

        public record Added(long cents) implements Event {}

        public record Add(long cents) implements Request<Account, List<Balance>> {}

        public Account() {
            super(new Balance(0, Optional.empty()));
            on(Add.class, add -> persist(new Added(add.cents())).thenReply(List::of));
        }

        @Override
        protected Balance apply(Balance balance, Event event) {
            return new Balance(balance.cents() + ((Added) event).cents(), Optional.of(event));
        }
    }

    public record OnNode(Path data) implements Callable<Object> {
        @Override
        public Object call() throws IOException {
            View<Account.Added> balances = View.ofEvents(
                            "balances",
                            Account.class,
                            Account.Added.class,
                            (id, balance) -> Optional.of(new Account.Added(balance.cents())))
                    .index(Account.Added::cents);
            try (Node node = Node.named("unloading")
                            .data(data)
                            .topics()
                            .entity(Account.class, Account::new)
                            .view(balances)
                            .start();
                    JsonGenerator json = new JsonFactory().createGenerator(Writer.nullWriter())) {
                node.topic("events", Account.Added.class).publish(new Account.Added(1));
                List<Account.Balance> reply =
                        node.entity(Account.class, "a").once("k").await(new Account.Add(1));
                ValueCodec.writeJson(json, reply);
                return reply;
            }
        }
    }

    public record InEntityKit(Path data) implements Callable<Object> {
        @Override
        public Object call() {
            return EntityKit.of(Account::new, "a").ask(new Account.Add(1));
        }
    }

    public record InApplicationKit(Path data) implements Callable<Object> {
        @Override
        public Object call() {
            try (ApplicationKit app =
                    ApplicationKit.of(Node.named("unloading").entity(Account.class, Account::new), 1)) {
                return app.await(app.entity(Account.class, "a").ask(new Account.Add(1)));
            }
        }
    }

    @WireBean
    public static final class Statement {
        public Map<Account.Added, Statement> parts = Map.of();
    }

    public record WithBean(Path data) implements Callable<Object> {
        @Override
        public Object call() {
            Statement statement = new Statement();
            statement.parts = Map.of(new Account.Added(1), new Statement());
            return new ValueCodec<>(Statement.class).encode(statement);
        }
    }

    /** Defines its own copy of this test and its nested classes. */
    private static final class ApplicationLoader extends ClassLoader {
        ApplicationLoader() {
            super(ClassUnloadingTest.class.getClassLoader());
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith(ClassUnloadingTest.class.getName())) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
                byte[] bytes = in.readAllBytes();
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException failure) {
                throw new ClassNotFoundException(name, failure);
            }
        }
    }

    @Test
    void a_closed_node_does_not_keep_the_class_loader() throws Exception {
        awaitCollected(runInOwnLoader(OnNode.class));
    }

    @Test
    void an_entity_kit_does_not_keep_the_class_loader() throws Exception {
        awaitCollected(runInOwnLoader(InEntityKit.class));
    }

    @Test
    void a_closed_application_kit_does_not_keep_the_class_loader() throws Exception {
        awaitCollected(runInOwnLoader(InApplicationKit.class));
    }

    @Test
    void the_codec_of_a_bean_does_not_keep_the_class_loader() throws Exception {
        awaitCollected(runInOwnLoader(WithBean.class));
    }

    /** Runs the application on the test's thread, so that a thread-local that is left behind keeps the loader. */
    private WeakReference<ClassLoader> runInOwnLoader(Class<?> application) throws Exception {
        ClassLoader loader = new ApplicationLoader();
        ClassLoader original = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        try {
            ((Callable<?>) loader.loadClass(application.getName())
                            .getConstructor(Path.class)
                            .newInstance(data))
                    .call();
        } finally {
            Thread.currentThread().setContextClassLoader(original);
        }
        return new WeakReference<>(loader);
    }

    private static void awaitCollected(WeakReference<ClassLoader> loader) {
        await().pollInterval(Duration.ofMillis(250))
                .atMost(Duration.ofSeconds(20))
                .until(() -> {
                    System.gc();
                    return loader.refersTo(null);
                });
    }
}
