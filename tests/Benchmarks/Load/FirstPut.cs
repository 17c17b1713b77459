using System.Diagnostics;
using System.Text;

namespace Benchmarks;

/// <summary>Measures the time from starting the processes of a new cluster until the first successful put.</summary>
static class FirstPut
{
    static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// Starts the cluster and sends a put to the first member every 10 ms. The method does not wait for earlier puts to
    /// complete, because a server may either reject an early put or block it until a leader is elected.
    /// </summary>
    /// <exception cref="TimeoutException">No put succeeded within a minute.</exception>
    public static async Task<TimeSpan> AfterStartAsync(LoopbackCluster cluster, CancellationToken cancellationToken)
    {
        using var handler = new SocketsHttpHandler { SslOptions = cluster.Certificates?.ForClients() ?? new() };
        using var client = new HttpClient(handler) { BaseAddress = new Uri(cluster[0].ClientUrl) };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var responded = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var started = Stopwatch.GetTimestamp();
        foreach (var member in cluster.Members)
            member.Start();
        while (!responded.Task.IsCompleted)
        {
            if (Stopwatch.GetElapsedTime(started) > Limit)
                throw new TimeoutException($"No put to {cluster.Product} succeeded within a minute:\n{cluster.Logs()}");
            _ = PutAsync();
            await Task.WhenAny(responded.Task, Task.Delay(Interval, cancellationToken));
            cancellationToken.ThrowIfCancellationRequested();
        }
        await stop.CancelAsync();
        return Stopwatch.GetElapsedTime(started, await responded.Task);

        async Task PutAsync()
        {
            using var body = new StringContent("""{"key": "a2V5", "value": "dmFsdWU="}""", Encoding.UTF8);
            try
            {
                using var response = await client.PostAsync("/v3/kv/put", body, stop.Token);
                if (response.IsSuccessStatusCode)
                    responded.TrySetResult(Stopwatch.GetTimestamp());
            }
            catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
            {
                // The member is not listening yet, or another put succeeded first.
            }
        }
    }
}
