package dev.muster.kotlin

import dev.muster.runtime.ApplicationKit
import dev.muster.runtime.Node
import dev.muster.sharding.Request
import dev.muster.sharding.Workflow
import dev.muster.sharding.WorkflowStatus
import dev.muster.sharding.WorkflowStep
import java.net.ConnectException
import java.time.Duration
import java.util.concurrent.CompletableFuture.completedFuture
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test

class KotlinWorkflowTest {
    class Search : Workflow<Search, Search.Plan>() {
        data class Plan(val found: String)

        init {
            step("find") { call { completedFuture("ann") } }.keep { _, name -> Plan(name) }
        }
    }

    class Trip : Workflow<Trip, Trip.Plan>() {
        data class Plan(val stops: List<String>, val log: List<String> = emptyList()) {
            operator fun plus(entry: String) = copy(log = log + entry)
        }

        data class Approve(val by: String) : Request<Trip, Void>

        data object Decline : Request<Trip, Void>

        init {
            parallel(
                "prepare",
                branch("charge") { call { key -> completedFuture(key) } }
                    .`when` { it.stops.isNotEmpty() }
                    .noEffectOn(ConnectException::class.java)
                    .undoWith { _, why -> call { completedFuture(why.originalKey()) } },
                branch("guide") { child(Search::class.java, Search.Plan("")) }
                    .keep { plan, search -> plan + search.found },
            )
            forEach("book", Plan::stops, { it }) { _, stop -> call { completedFuture(stop.uppercase()) } }
                .concurrency(1)
                .keep { plan, _, booking -> plan + booking }
                .undo { _, _ -> nothing<Void>() }
            choose("size", { if (it.stops.size > 1) "review" else WorkflowStep.END }, "review", WorkflowStep.END)
            waitForAny(
                    "review",
                    signal(Approve::class.java).keep { plan, approve -> plan + approve.by },
                    signal(Decline::class.java).next("cancel"),
                )
                .within(Duration.ofDays(1))
                .onTimeout("cancel")
                .next(WorkflowStep.END)
            step<Void>("cancel") { refuse("declined") }
        }
    }

    @Test
    fun a_workflow_can_use_branches_items_children_choices_and_signals() {
        val node = Node.named("trips").entity(Trip::class.java, ::Trip).entity(Search::class.java, ::Search)
        ApplicationKit.of(node, 1).use { app ->
            val trip = app.entity(Trip::class.java, "t")

            trip.await(Workflow.start(Trip.Plan(listOf("rome", "oslo"))))
            trip.await(Trip.Approve("bob"))
            val result = trip.await(Workflow.awaitResult<Trip, Trip.Plan>())

            assertThat(result.status().phase()).isEqualTo(WorkflowStatus.Phase.DONE)
            assertThat(result.plan().log).containsExactly("ann", "ROME", "OSLO", "bob")
        }
    }
}
