-- Fails with MU001 unless every writer has at least the given count, and no other node has recorded a loss. Only a
-- primary can show a loss, because a standby may have received commits that it has not replayed yet. A transaction that
-- began on a standby stays read-only even if the promotion ends meanwhile.
CREATE OR REPLACE FUNCTION muster.check_writes(writer_ids bigint[], write_counts bigint[]) RETURNS void
LANGUAGE plpgsql SET enable_seqscan = off SET jit = off SET plan_cache_mode = force_generic_plan
SET lock_timeout = '100ms' AS $$
BEGIN
    IF EXISTS (SELECT FROM unnest(writer_ids, write_counts) known(id, writes)
               WHERE coalesce((SELECT w.writes FROM muster.writer w WHERE w.id = known.id), 0) < known.writes)
            OR EXISTS (SELECT FROM muster.detected_loss) THEN
        IF current_setting('transaction_read_only')::boolean THEN
            RAISE 'the server is a standby or read-only' USING ERRCODE = 'read_only_sql_transaction';
        END IF;
        RAISE 'acknowledged writes are missing' USING ERRCODE = 'MU001';
    END IF;
END $$;
