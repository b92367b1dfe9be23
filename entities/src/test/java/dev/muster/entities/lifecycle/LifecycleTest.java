package dev.muster.entities.lifecycle;

import static dev.muster.entities.lifecycle.Input.Control.ACTIVATE;
import static dev.muster.entities.lifecycle.Input.Control.CHECK_LEASE;
import static dev.muster.entities.lifecycle.Input.Control.EVICT;
import static dev.muster.entities.lifecycle.Input.Control.PASSIVATE;
import static dev.muster.entities.lifecycle.Input.OwnWork.CONTINUATION;
import static dev.muster.entities.lifecycle.Input.OwnWork.PIPE_RESULT;
import static dev.muster.entities.lifecycle.Input.OwnWork.WAKEUP;
import static dev.muster.entities.lifecycle.Input.Poll.POLL;
import static dev.muster.entities.lifecycle.Input.Poll.REFRESH;
import static dev.muster.entities.lifecycle.Input.Request.CALL;
import static dev.muster.entities.lifecycle.Input.Request.REPAIR;
import static dev.muster.entities.lifecycle.Input.Request.SETTLEMENT_QUERY;
import static dev.muster.entities.lifecycle.Output.ABANDON_WRITE;
import static dev.muster.entities.lifecycle.Output.ADD_TO_REMEMBERED;
import static dev.muster.entities.lifecycle.Output.ANSWER_PROBES;
import static dev.muster.entities.lifecycle.Output.CLEAR_QUEUE;
import static dev.muster.entities.lifecycle.Output.CLOSE_INSTANCE;
import static dev.muster.entities.lifecycle.Output.COMPLETE_ERASURE;
import static dev.muster.entities.lifecycle.Output.COMPLETE_WRITE;
import static dev.muster.entities.lifecycle.Output.CREATE_INSTANCE;
import static dev.muster.entities.lifecycle.Output.DETACH_RESULT;
import static dev.muster.entities.lifecycle.Output.DRAIN;
import static dev.muster.entities.lifecycle.Output.ERASE_FROM_REMEMBERED;
import static dev.muster.entities.lifecycle.Output.FAIL_REJECTED_WRITE;
import static dev.muster.entities.lifecycle.Output.FAIL_WRITE;
import static dev.muster.entities.lifecycle.Output.FINISH_INPUT;
import static dev.muster.entities.lifecycle.Output.FINISH_RECOVERY;
import static dev.muster.entities.lifecycle.Output.HANDLE;
import static dev.muster.entities.lifecycle.Output.OCCUPY_CAPACITY;
import static dev.muster.entities.lifecycle.Output.RECORD_FAILURE;
import static dev.muster.entities.lifecycle.Output.RECOVER;
import static dev.muster.entities.lifecycle.Output.REFUSE_AS_STOPPED;
import static dev.muster.entities.lifecycle.Output.REFUSE_DURING_BACKOFF;
import static dev.muster.entities.lifecycle.Output.REFUSE_QUEUED_AS_START_FAILED;
import static dev.muster.entities.lifecycle.Output.REFUSE_QUEUED_AS_STOPPED;
import static dev.muster.entities.lifecycle.Output.REFUSE_QUEUED_DURING_BACKOFF;
import static dev.muster.entities.lifecycle.Output.REFUSE_WITHOUT_LEASE;
import static dev.muster.entities.lifecycle.Output.RELEASE_CAPACITY;
import static dev.muster.entities.lifecycle.Output.REMOVE_FROM_REMEMBERED;
import static dev.muster.entities.lifecycle.Output.RETRY_PASSIVATION_LATER;
import static dev.muster.entities.lifecycle.Output.RETRY_WAKEUP_LATER;
import static dev.muster.entities.lifecycle.Output.RUN_DUE_WORK;
import static dev.muster.entities.lifecycle.Output.RUN_ON_ACTIVATE;
import static dev.muster.entities.lifecycle.Output.RUN_ON_PASSIVATE;
import static dev.muster.entities.lifecycle.Output.SCHEDULE_LEASE_CHECK;
import static dev.muster.entities.lifecycle.Output.SCHEDULE_RESTART;
import static dev.muster.entities.lifecycle.Output.STASH;
import static dev.muster.entities.lifecycle.Output.STORE_DELIVERY_PROGRESS;
import static dev.muster.entities.lifecycle.StoreResult.FAILED;
import static dev.muster.entities.lifecycle.StoreResult.REJECTED;
import static dev.muster.entities.lifecycle.StoreResult.SUCCEEDED;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LifecycleTest {
    private final Scenario entity = new Scenario();

    @Test
    void a_request_waits_for_the_recovery() {
        assertThat(entity.receive(CALL)).containsExactly(STASH, OCCUPY_CAPACITY, CREATE_INSTANCE, RECOVER);
        assertThat(entity.storeAnswers(SUCCEEDED))
                .containsExactly(FINISH_RECOVERY, RUN_ON_ACTIVATE, HANDLE, FINISH_INPUT);
    }

    @Test
    void a_request_waits_for_the_commit_of_the_previous_one() {
        startWrite();

        assertThat(entity.receive(CALL)).containsExactly(STASH);
        assertThat(entity.storeAnswers(SUCCEEDED)).containsExactly(COMPLETE_WRITE, FINISH_INPUT, HANDLE, FINISH_INPUT);
    }

    @Test
    void a_node_without_a_lease_does_not_take_the_journal_fence() {
        entity.hasLease = false;

        assertThat(entity.receive(CALL))
                .contains(REFUSE_QUEUED_AS_START_FAILED)
                .doesNotContain(RECOVER, RECORD_FAILURE);
    }

    @Test
    void on_activate_does_not_run_if_the_lease_is_lost_during_the_recovery() {
        entity.receive(CALL);
        entity.hasLease = false;

        assertThat(entity.storeAnswers(SUCCEEDED))
                .contains(REFUSE_QUEUED_AS_START_FAILED)
                .doesNotContain(RUN_ON_ACTIVATE);
    }

    @Test
    void a_remembered_entity_without_a_lease_only_repeats_the_lease_check() {
        assertThat(startRememberedWithoutLease(SUCCEEDED))
                .contains(SCHEDULE_LEASE_CHECK)
                .doesNotContain(RECORD_FAILURE);
        assertThat(entity.receive(CALL)).containsExactly(REFUSE_WITHOUT_LEASE);
        assertThat(entity.receive(CHECK_LEASE)).containsExactly(SCHEDULE_LEASE_CHECK);
    }

    @Test
    void a_remembered_list_that_fails_without_a_lease_causes_no_backoff() {
        assertThat(startRememberedWithoutLease(FAILED))
                .contains(SCHEDULE_LEASE_CHECK)
                .doesNotContain(RECORD_FAILURE);
    }

    @Test
    void a_remembered_entity_starts_by_itself_when_the_lease_is_back() {
        startRememberedWithoutLease(SUCCEEDED);
        entity.hasLease = true;

        assertThat(entity.receive(CHECK_LEASE)).containsExactly(OCCUPY_CAPACITY, ADD_TO_REMEMBERED);
    }

    @Test
    void a_request_does_not_wait_for_the_lease_check() {
        startRememberedWithoutLease(SUCCEEDED);
        entity.hasLease = true;

        assertThat(entity.receive(CALL)).containsExactly(STASH, OCCUPY_CAPACITY, ADD_TO_REMEMBERED);
    }

    @Test
    void a_lease_that_is_lost_again_adds_no_second_lease_check() {
        startRememberedWithoutLease(SUCCEEDED);
        entity.hasLease = true;
        entity.receive(CALL);
        entity.hasLease = false;

        assertThat(entity.storeAnswers(SUCCEEDED)).doesNotContain(SCHEDULE_LEASE_CHECK);
        assertThat(entity.receive(CHECK_LEASE)).containsExactly(SCHEDULE_LEASE_CHECK);
    }

    @Test
    void a_hand_off_does_not_wait_for_the_lease() {
        startRememberedWithoutLease(SUCCEEDED);
        entity.isShardStopping = true;

        entity.receive(PASSIVATE);

        assertThat(entity.phase()).isEqualTo(Phase.INACTIVE);
    }

    @Test
    void a_wakeup_is_repeated_if_the_node_has_no_lease() {
        entity.activate();
        entity.hasLease = false;

        assertThat(entity.receive(WAKEUP)).containsExactly(RETRY_WAKEUP_LATER);
    }

    @Test
    void a_wakeup_without_work_neither_activates_nor_remembers_the_entity() {
        entity.isRemembered = true;

        assertThat(entity.receive(WAKEUP)).doesNotContain(ADD_TO_REMEMBERED);
        assertThat(entity.storeAnswers(SUCCEEDED))
                .containsExactly(FINISH_RECOVERY, ANSWER_PROBES, CLOSE_INSTANCE, RELEASE_CAPACITY);
    }

    @Test
    void a_wakeup_with_work_registers_a_remembered_entity_before_it_runs() {
        entity.isRemembered = true;
        entity.hasDueWork = true;
        entity.receive(WAKEUP);

        assertThat(entity.storeAnswers(SUCCEEDED)).containsExactly(FINISH_RECOVERY, ADD_TO_REMEMBERED);
        assertThat(entity.storeAnswers(SUCCEEDED)).containsExactly(RUN_ON_ACTIVATE, RUN_DUE_WORK);
    }

    @Test
    void a_poll_that_arrives_during_a_probe_activates_the_entity() {
        entity.receive(SETTLEMENT_QUERY);
        entity.receive(POLL);

        assertThat(entity.storeAnswers(SUCCEEDED)).contains(RUN_ON_ACTIVATE);
    }

    @Test
    void the_continuations_of_an_earlier_instance_start_nothing() {
        assertThat(entity.receive(CONTINUATION)).isEmpty();
        assertThat(entity.receive(REFRESH)).isEmpty();
        assertThat(entity.receive(PIPE_RESULT)).containsExactly(DETACH_RESULT);
    }

    @Test
    void only_a_routed_request_starts_an_entity_in_a_stopping_shard() {
        entity.isShardStopping = true;

        assertThat(entity.receive(WAKEUP)).isEmpty();
        assertThat(entity.receive(ACTIVATE)).isEmpty();
        assertThat(entity.receive(REPAIR)).isEmpty();
        assertThat(entity.receive(CALL)).contains(RECOVER);
    }

    @Test
    void a_rejected_write_restarts_the_entity_and_keeps_the_queue() {
        startWrite();
        entity.receive(CALL);

        assertThat(entity.storeAnswers(REJECTED))
                .startsWith(FAIL_REJECTED_WRITE)
                .endsWith(CLOSE_INSTANCE, CREATE_INSTANCE, RECOVER);
        assertThat(entity.storeAnswers(SUCCEEDED)).contains(HANDLE);
    }

    @Test
    void a_write_with_an_unknown_outcome_stops_the_entity_and_refuses_the_queue() {
        startWrite();
        entity.receive(CALL);

        assertThat(entity.storeAnswers(FAILED))
                .containsSubsequence(FAIL_WRITE, CLOSE_INSTANCE, REFUSE_QUEUED_AS_STOPPED);
        assertThat(entity.phase()).isEqualTo(Phase.INACTIVE);
    }

    @Test
    void a_remembered_entity_restarts_by_itself_after_a_store_failure() {
        entity.isRemembered = true;
        startWrite();

        assertThat(entity.storeAnswers(FAILED)).contains(SCHEDULE_RESTART);
        assertThat(entity.receive(ACTIVATE)).containsExactly(OCCUPY_CAPACITY, ADD_TO_REMEMBERED);
    }

    @Test
    void requests_are_refused_until_the_backoff_has_ended() {
        entity.activate();
        entity.canRestart = false;

        assertThat(entity.handlerFails(false)).endsWith(SCHEDULE_RESTART, REFUSE_QUEUED_DURING_BACKOFF);
        assertThat(entity.receive(CALL)).containsExactly(REFUSE_DURING_BACKOFF);
        entity.canRestart = true;
        assertThat(entity.receive(ACTIVATE)).endsWith(RECOVER);
    }

    @Test
    void failing_stored_work_causes_no_backoff() {
        entity.activate();
        entity.canRestart = false;

        assertThat(entity.handlerFails(true))
                .containsExactly(RETRY_WAKEUP_LATER, CLOSE_INSTANCE, CREATE_INSTANCE, RECOVER);
    }

    @Test
    void a_hand_off_does_not_wait_for_a_backoff() {
        entity.canRestart = false;
        entity.receive(CALL);
        entity.isShardStopping = true;

        entity.receive(PASSIVATE);

        assertThat(entity.phase()).isEqualTo(Phase.INACTIVE);
    }

    @Test
    void a_remembered_entity_leaves_the_list_before_its_erasure_is_acknowledged() {
        entity.isRemembered = true;
        startErasure();

        assertThat(entity.storeAnswers(SUCCEEDED)).containsExactly(Output.ERASE_DATA);
        assertThat(entity.storeAnswers(SUCCEEDED)).containsExactly(ERASE_FROM_REMEMBERED);
        assertThat(entity.storeAnswers(SUCCEEDED)).startsWith(COMPLETE_ERASURE).endsWith(CLEAR_QUEUE);
    }

    @Test
    void a_poll_does_not_revive_an_erased_entity() {
        entity.isRemembered = true;
        entity.isErased = true;

        assertThat(entity.receive(POLL)).doesNotContain(ADD_TO_REMEMBERED);
        assertThat(entity.storeAnswers(SUCCEEDED))
                .endsWith(Output.SERVE_READ)
                .doesNotContain(ADD_TO_REMEMBERED, RUN_ON_ACTIVATE);
    }

    @Test
    void a_call_revives_a_dormant_entity_without_another_recovery() {
        becomeDormant();

        assertThat(entity.receive(CALL)).containsExactly(Output.PUT_BACK, ADD_TO_REMEMBERED);
        assertThat(entity.storeAnswers(SUCCEEDED)).startsWith(RUN_ON_ACTIVATE, HANDLE);
    }

    @Test
    void a_dormant_entity_stops_without_callbacks_once_nobody_watches_it() {
        becomeDormant();

        entity.isWatched = true;
        assertThat(entity.receive(Input.Control.CHECK_DORMANCY)).endsWith(Output.SCHEDULE_DORMANCY_CHECK);
        entity.isWatched = false;
        assertThat(entity.receive(Input.Control.CHECK_DORMANCY))
                .containsExactly(Output.CHECK_DORMANCY, CLOSE_INSTANCE, RELEASE_CAPACITY);
    }

    @Test
    void a_dormant_instance_runs_on_activate_once_for_its_queries_and_its_revival() {
        becomeDormant();

        assertThat(entity.queryArrives()).containsExactly(Output.PREPARE_FOR_QUERIES);
        assertThat(entity.queryArrives()).isEmpty();
        entity.receive(CALL);
        assertThat(entity.storeAnswers(SUCCEEDED)).startsWith(Output.END_DORMANCY, HANDLE);
    }

    @Test
    void a_dormant_instance_that_has_run_on_activate_runs_on_passivate() {
        becomeDormant();
        entity.queryArrives();

        assertThat(entity.receive(Input.Control.PASSIVATE))
                .containsExactly(Output.RUN_ON_PASSIVATE, CLOSE_INSTANCE, RELEASE_CAPACITY);
    }

    @Test
    void a_failing_query_does_not_revive_a_dormant_entity() {
        becomeDormant();
        entity.canRestart = false;

        assertThat(entity.handlerFails(false)).doesNotContain(Output.SCHEDULE_RESTART);
    }

    @Test
    void an_erasure_with_an_unknown_outcome_is_resumed_if_it_has_committed() {
        entity.isRemembered = true;
        startErasure();
        entity.storeAnswers(SUCCEEDED);
        entity.isErased = true;

        assertThat(entity.storeAnswers(StoreResult.FAILED)).contains(Output.SCHEDULE_RESUMED_ERASURE);
        assertThat(entity.receive(Input.Control.RESUME_ERASURE)).doesNotContain(ADD_TO_REMEMBERED);
        assertThat(entity.storeAnswers(SUCCEEDED)).containsExactly(FINISH_RECOVERY, ERASE_FROM_REMEMBERED);
        assertThat(entity.storeAnswers(SUCCEEDED)).endsWith(CLEAR_QUEUE).doesNotContain(COMPLETE_ERASURE);
    }

    @Test
    void the_end_of_a_reads_backoff_does_not_cancel_the_start_of_a_listed_entity() {
        entity.isRemembered = true;
        entity.canRestart = false;
        assertThat(entity.receive(POLL)).contains(Output.SCHEDULE_END_OF_BACKOFF);
        entity.receive(Input.Control.ACTIVATE);
        entity.canRestart = true;

        assertThat(entity.receive(Input.Control.END_BACKOFF)).contains(ADD_TO_REMEMBERED);
    }

    @Test
    void a_request_that_is_refused_because_the_list_fails_starts_nothing_later() {
        entity.isRemembered = true;
        entity.receive(CALL);

        assertThat(entity.storeAnswers(StoreResult.FAILED)).doesNotContain(Output.SCHEDULE_RESTART);
    }

    @Test
    void a_listed_entity_retries_its_start_although_a_request_came_first() {
        entity.isRemembered = true;
        entity.receive(CALL);
        entity.receive(Input.Control.ACTIVATE);

        assertThat(entity.storeAnswers(StoreResult.FAILED)).contains(Output.SCHEDULE_RESTART);
    }

    @Test
    void a_marked_entity_that_still_has_its_data_is_remembered_again() {
        entity.isRemembered = true;
        entity.receive(Input.Control.RESUME_ERASURE);

        assertThat(entity.storeAnswers(SUCCEEDED)).containsExactly(FINISH_RECOVERY, ADD_TO_REMEMBERED);
        assertThat(entity.storeAnswers(SUCCEEDED)).containsExactly(RUN_ON_ACTIVATE);
    }

    @Test
    void a_new_instance_handles_the_requests_behind_an_erasure() {
        startErasure();
        entity.receive(CALL);

        assertThat(entity.storeAnswers(SUCCEEDED))
                .containsSubsequence(COMPLETE_ERASURE, CLOSE_INSTANCE, CREATE_INSTANCE)
                .doesNotContain(HANDLE);
        assertThat(entity.storeAnswers(SUCCEEDED)).contains(HANDLE);
    }

    @Test
    void a_hand_off_outlives_an_erasure() {
        startErasure();
        entity.receive(CALL);
        entity.receive(PASSIVATE);
        entity.storeAnswers(SUCCEEDED);

        assertThat(entity.storeAnswers(SUCCEEDED)).containsSubsequence(HANDLE, RUN_ON_PASSIVATE, CLOSE_INSTANCE);
    }

    @Test
    void a_passivation_waits_for_the_write_and_the_stashed_requests() {
        startWrite();
        entity.receive(CALL);
        entity.receive(PASSIVATE);

        assertThat(entity.storeAnswers(SUCCEEDED))
                .containsSubsequence(COMPLETE_WRITE, HANDLE, RUN_ON_PASSIVATE, CLOSE_INSTANCE);
    }

    @Test
    void a_passivation_waits_for_background_work_only_until_the_deadline() {
        entity.activate();
        entity.hasBackgroundWork = true;

        assertThat(entity.receive(PASSIVATE)).containsExactly(DRAIN, RETRY_PASSIVATION_LATER);
        entity.isPastStopDeadline = true;
        assertThat(entity.receive(PASSIVATE)).endsWith(CLOSE_INSTANCE, RELEASE_CAPACITY);
    }

    @Test
    void a_canceled_eviction_does_not_cancel_a_hand_off() {
        entity.activate();
        entity.hasBacklog = true;
        entity.isEvictionCanceled = true;
        entity.receive(PASSIVATE);
        entity.hasBacklog = false;

        assertThat(entity.receive(EVICT)).endsWith(CLOSE_INSTANCE, RELEASE_CAPACITY);
    }

    @Test
    void on_passivate_runs_after_the_delivery_progress_is_stored() {
        entity.activate();
        entity.writesIn = STORE_DELIVERY_PROGRESS;

        assertThat(entity.receive(EVICT)).doesNotContain(RUN_ON_PASSIVATE);
        assertThat(entity.storeAnswers(SUCCEEDED)).containsSubsequence(RUN_ON_PASSIVATE, CLOSE_INSTANCE);
    }

    @Test
    void a_passivated_instance_handles_nothing_after_its_last_write() {
        entity.activate();
        entity.writesIn = RUN_ON_PASSIVATE;
        entity.receive(EVICT);
        entity.receive(CALL);

        assertThat(entity.storeAnswers(SUCCEEDED))
                .containsSubsequence(COMPLETE_WRITE, CLOSE_INSTANCE, CREATE_INSTANCE)
                .doesNotContain(HANDLE, RUN_ON_PASSIVATE);
    }

    @Test
    void a_remembered_entity_stays_on_the_list_during_a_hand_off() {
        entity.isRemembered = true;
        entity.activate();
        entity.isShardStopping = true;

        assertThat(entity.receive(PASSIVATE)).contains(CLOSE_INSTANCE).doesNotContain(REMOVE_FROM_REMEMBERED);
    }

    @Test
    void a_stopped_shard_abandons_the_write_and_refuses_every_request() {
        startWrite();
        entity.isShardStopped = true;

        assertThat(entity.receive(CALL))
                .containsExactly(
                        ABANDON_WRITE, CLOSE_INSTANCE, RELEASE_CAPACITY, REFUSE_QUEUED_AS_STOPPED, REFUSE_AS_STOPPED);
    }

    private List<Output> startRememberedWithoutLease(StoreResult registration) {
        entity.isRemembered = true;
        entity.hasLease = false;
        entity.receive(ACTIVATE);
        return entity.storeAnswers(registration);
    }

    private void startWrite() {
        entity.activate();
        entity.writesIn = HANDLE;
        entity.receive(CALL);
    }

    private void becomeDormant() {
        entity.isRemembered = true;
        entity.isErased = true;
        entity.receive(POLL);
        entity.storeAnswers(SUCCEEDED);
    }

    private void startErasure() {
        entity.activate();
        entity.erases = true;
        entity.receive(CALL);
    }
}
