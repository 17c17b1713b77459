namespace Chaos.Tests;

/// <summary>Lists and watches a whole keyspace, as a Kubernetes informer does, to produce its journals.</summary>
sealed class JournalWriter
{
    Journal? journal;

    /// <summary>The oldest revision that can be listed after a compaction, or 0 for the current revision.</summary>
    long listAt;

    /// <summary>The revision through which all changes have arrived, or 0 while there is no journal.</summary>
    public long Revision => journal?.Last ?? 0;

    /// <summary>Returns a recent revision whose keys are known, or 1 while there is no journal.</summary>
    public long ChooseRevision(Random random) =>
        journal is { } known ? Math.Max(known.First, known.Last - random.Next(2_000)) : 1;

    public async Task StepAsync(Client client)
    {
        if ((journal ??= await ListAsync(client)) is not { } current)
            return;
        var request = new WatchCreateRequest
        {
            Key = Keys.All.Key,
            RangeEnd = Keys.All.End,
            StartRevision = current.Last + 1,
            ProgressNotify = true,
        };
        await client
            .Connect()
            .WatchAsync(request, TimeSpan.FromSeconds(1.5), response =>
            {
                current.Events.AddRange(response.Events);
                if (response.CompactRevision > 0)
                    (journal, listAt) = (null, response.CompactRevision);
                else if (response is { Created: false, Canceled: false })
                    current.Last = Math.Max(current.Last, WatchCheck.PositionAfter(response));
                return false;
            });
        await client.Random.DelayAsync(0, 0.05);
    }

    async Task<Journal?> ListAsync(Client client)
    {
        var call = await client.CallAsync(new RangeRequest(Keys.All.Read()) { Revision = listAt });
        if (call.Status.StatusCode == Grpc.Core.StatusCode.OutOfRange)
            listAt = 0;
        if (call.Response is not RangeResponse list)
            return null;
        var listed = new Journal(client.User, listAt > 0 ? listAt : call.Revision, list.Kvs);
        client.Cluster.History.Journals.Enqueue(listed);
        return listed;
    }
}
