package dev.muster.benchmarks.workflows;

import com.zaxxer.hikari.HikariDataSource;
import dev.dbos.transact.DBOS;
import dev.dbos.transact.config.DBOSConfig;
import dev.dbos.transact.context.WorkflowOptions;
import dev.dbos.transact.workflow.Workflow;

/** DBOS in its cheapest form: the workflow runs on the caller's thread, without a queue. */
final class DbosWorkflows implements WorkflowSubject {
    static final int CONNECTIONS = 20;

    private final CallChain proxy;

    public interface CallChain {
        int run(int steps);
    }

    public record CallChainWorkflow(DBOS dbos, CountingService service) implements CallChain {
        @Override
        @Workflow
        public int run(int steps) {
            int value = 0;
            for (int index = 0; index < steps; index++) {
                int input = value;
                value = dbos.runStep(() -> service.increment(input), "step-" + index);
            }
            return value;
        }
    }

    DbosWorkflows(String url, CountingService service) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(CONNECTIONS);
        DBOS dbos = new DBOS(DBOSConfig.defaults("bench").withDataSource(pool));
        proxy = dbos.registerProxy(CallChain.class, new CallChainWorkflow(dbos, service));
        dbos.launch();
    }

    @Override
    public void run(String id, int steps) {
        WorkflowOptions.Guard context = new WorkflowOptions(id).setContext();
        try (context) {
            int result = proxy.run(steps);
            if (result != steps) {
                throw new IllegalStateException("Workflow [" + id + "] returned " + result + " instead of " + steps);
            }
        }
    }
}
