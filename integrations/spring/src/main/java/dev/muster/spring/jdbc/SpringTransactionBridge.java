package dev.muster.spring.jdbc;

import dev.muster.runtime.consumer.TransactionBridge;
import java.sql.Connection;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Runs each event as a {@link JoinedTransaction} if the application has Spring JDBC, which is optional. JPA cannot take part
 * in a JDBC transaction, and misbehaves inside one, so an application that may use it gets none.
 */
public final class SpringTransactionBridge implements TransactionBridge {
    private static final boolean HAS_SPRING_JDBC = isPresent("org.springframework.jdbc.datasource.ConnectionHolder");
    private static final boolean HAS_SPRING_JPA = isPresent("org.springframework.orm.jpa.JpaTransactionManager");

    /** Called by {@link java.util.ServiceLoader}. */
    public SpringTransactionBridge() {}

    @Override
    public @Nullable Listener run(
            DataSource dataSource, Connection connection, boolean followsOtherEvents, WriterCall call)
            throws Exception {
        if (HAS_SPRING_JDBC && !HAS_SPRING_JPA && JoinedTransaction.canJoin(dataSource)) {
            return new JoinedTransaction(dataSource, connection, followsOtherEvents).run(call);
        }
        call.run();
        return null;
    }

    private static boolean isPresent(String className) {
        // This class is also loaded where the starter's jar is present without Spring.
        return SpringTransactionBridge.class.getResource("/" + className.replace('.', '/') + ".class") != null;
    }
}
