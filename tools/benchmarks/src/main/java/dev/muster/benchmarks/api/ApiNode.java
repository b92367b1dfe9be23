package dev.muster.benchmarks.api;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.runtime.Node;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.logging.LogManager;
import java.util.stream.IntStream;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.Wrapper;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.startup.Tomcat;
import org.springframework.context.annotation.AnnotatedBeanDefinitionReader;
import org.springframework.web.context.support.GenericWebApplicationContext;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.config.annotation.DelegatingWebMvcConfiguration;

/** The child JVM of the {@code api} case: one node, served both by its own API server and by Spring MVC on Tomcat. */
public final class ApiNode {
    private ApiNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        Path data = Path.of(NamedValues.parse(arguments[0]).getString("data"));
        ChildCommandServer.serve(() -> {
            Node node = Node.named("bench")
                    .port(0)
                    .data(data)
                    .entity(Account.class, Account::new)
                    .api(0, api -> api.expose(Account.class, Account.Deposit.class, Account.GetBalance.class))
                    .start();
            NamedValues ports = NamedValues.empty()
                    .with("api", node.apiAddress().getPort())
                    .with("tomcat", startTomcat(node, data.resolve("tomcat")));
            return new ChildCommandServer()
                    .on("ports", request -> ports)
                    .on("cpu", request -> NamedValues.empty().with("nanos", HostMachine.processCpuNanos()))
                    .on("total", request -> NamedValues.empty().with("cents", total(node, request.getInt("entities"))));
        });
    }

    /** Starts Spring MVC without any filter, and returns its port. */
    private static int startTomcat(Node node, Path directory) throws LifecycleException {
        LogManager.getLogManager().reset(); // Silences Tomcat. A failure shows as a missing or wrong response.
        GenericWebApplicationContext spring = new GenericWebApplicationContext();
        new AnnotatedBeanDefinitionReader(spring).register(DelegatingWebMvcConfiguration.class);
        spring.registerBean(AccountController.class, () -> new AccountController(node));

        Tomcat tomcat = new Tomcat();
        tomcat.setBaseDir(directory.toString());
        tomcat.setPort(0);
        Connector connector = tomcat.getConnector();
        connector.setProperty("address", "127.0.0.1");
        connector.setProperty("maxKeepAliveRequests", "-1"); // By default, Tomcat disconnects after 100 requests.
        var context = tomcat.addContext("", null);
        spring.setServletContext(context.getServletContext());
        Wrapper servlet = Tomcat.addServlet(context, "spring", new DispatcherServlet(spring));
        servlet.setAsyncSupported(true);
        servlet.setLoadOnStartup(1);
        servlet.addMapping("/");
        tomcat.start();
        return connector.getLocalPort();
    }

    private static long total(Node node, int entities) {
        List<CompletableFuture<Account.Balance>> balances = IntStream.range(0, entities)
                .mapToObj(index -> node.entity(Account.class, "a" + index)
                        .ask(new Account.GetBalance("EUR"), Duration.ofMinutes(1))
                        .toCompletableFuture())
                .toList();
        return balances.stream().mapToLong(balance -> balance.join().cents()).sum();
    }
}
