-- Lists the orders whose rows differ from their states, and `complete` if the view is. It is one statement, so
-- that it sees one snapshot.
WITH states AS (
    SELECT key::bigint, state::json AS state, state::json->>'status' AS status
    FROM zctor.zctor_states WHERE kind = 'Order' AND state::json->>'status' <> 'Unknown'
), histories AS (
    SELECT key, string_agg(status, ' ' ORDER BY seq) AS steps FROM zctor.order_steps GROUP BY key
), complete AS (
    SELECT FROM zctor.zctor_views WHERE name = 'orders' AND is_complete
)
SELECT 'complete' FROM complete
UNION ALL
SELECT format('order %s has the state %s and the row %s', key, state, o)
FROM complete, states s FULL JOIN zctor.orders o USING (key)
WHERE (o.seq, o.customer, o.event::text, o.seats::text, o.status, o.is_unpaid) IS DISTINCT FROM (
    0, state->'cart'->>'customer', state->'cart'->>'event', state->'cart'->>'seats', s.status,
    s.status NOT IN ('Paid', 'SoldOut')
) OR abs(extract(epoch FROM o.placed - (state->>'placed')::timestamptz)) > 0.000001
UNION ALL
SELECT format('order %s is %s after the steps %s', key, status, steps)
FROM states FULL JOIN histories USING (key)
WHERE steps IS DISTINCT FROM CASE
    WHEN status = 'Holding' THEN ''
    WHEN status IN ('Paying', 'SoldOut') THEN 'Holding '
    ELSE 'Holding Paying '
END || status
