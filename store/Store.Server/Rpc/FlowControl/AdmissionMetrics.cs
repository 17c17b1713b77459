namespace Store.Server;

/// <summary>How often clients had to wait for their share, or lost it.</summary>
static class AdmissionMetrics
{
    public static readonly Tally Waited = StoreMetrics.Counter(
        "storecluster_requests_waited_total",
        "The total number of requests that had to wait because their client had more than its share under way."
    );

    public static readonly Tally GivenUp = StoreMetrics.Counter(
        "storecluster_answers_given_up_total",
        "The total number of answers that were given up because their client did not take them in time."
    );

    public static readonly Tally RejectedForMemory = StoreMetrics.Counter(
        "storecluster_memory_rejected_requests_total",
        "The total number of requests and streams rejected because their client held its share of memory."
    );

    public static readonly Tally ConnectionsShed = StoreMetrics.Counter(
        "storecluster_memory_closed_connections_total",
        "The total number of connections closed because clients held more than their share of the memory budget."
    );
}
