package dev.muster.samples.library

import dev.muster.crdt.Element
import dev.muster.crdt.Level
import dev.muster.runtime.Node
import dev.muster.sharding.Workflow
import dev.muster.sharding.WorkflowStatus
import java.nio.file.Path
import java.time.Duration
import org.assertj.core.api.Assertions.assertThat
import org.awaitility.Awaitility.await
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.io.TempDir

@Tag("slow")
@Tag("real-time")
class LibraryTest {
    data class Hours(val opens: Int, val closes: Int)

    data class Wish(val title: String, val by: MemberId)

    @TempDir lateinit var folder: Path

    private val patience = Duration.ofMinutes(2)
    private val ann = MemberId("ann")
    private val bob = MemberId("bob")

    private fun start(): Node = library(folder).coordination().durableKeys("wishes").joinTimeout(patience).start()

    private fun Node.book(id: String) = entity(Book::class.java, id)

    private fun Node.notices(member: MemberId) = entity(Member::class.java, member.value).await(Member.GetNotices)

    private fun Node.wishes() = sets().get("wishes", Element.of(Wish::class.java))

    @Test
    fun a_node_continues_from_its_store_after_a_restart() {
        start().use { node ->
            node.book("emma").once("loan-1").await(Book.Lend(ann, Duration.ofSeconds(1)))
            node.entity(Pickup::class.java, "1").await(Workflow.start(Pickup.Plan("ulysses", bob)))
            node.cells().get("hours", Hours::class.java).set(Hours(9, 17))
            node.wishes().add(Wish("Middlemarch", ann))
            node.flush(Level.STORED, patience).toCompletableFuture().join()
        }

        start().use { node ->
            val pickup = node.entity(Pickup::class.java, "1")
            pickup.await(Pickup.Collected(desk = 2))
            val end = pickup.ask(Workflow.end<Pickup, Pickup.Plan>(), patience).toCompletableFuture().join()

            assertThat(end.phase()).isEqualTo(WorkflowStatus.Phase.DONE)
            assertThat(node.notices(bob)).containsExactly("ulysses was collected at desk 2")
            await().atMost(patience).untilAsserted { assertThat(node.notices(ann)).containsExactly("emma is overdue") }
            assertThat(node.book("emma").await(Book.Get)).isEqualTo(Book.State.OnLoan(ann, isOverdue = true))
            assertThat(node.book("emma").once("loan-1").await(Book.Lend(ann))).isSameAs(Unit)
            assertThat(node.cells().get("hours", Hours::class.java).get()).contains(Hours(9, 17))
            assertThat(node.wishes().values()).containsExactly(Wish("Middlemarch", ann))
        }
    }
}
