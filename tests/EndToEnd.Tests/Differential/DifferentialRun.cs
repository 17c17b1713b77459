using System.Diagnostics;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>The first difference between two servers in a request sequence.</summary>
/// <param name="Steps">The sequence up to and including the step that revealed the difference.</param>
sealed record Difference(IReadOnlyList<Step> Steps, string Expected, string Found)
{
    const int MaxDisplayLength = 600;
    const string AnonymousWatchError =
        "Unknown: rpc error: code = InvalidArgument desc = etcdserver: user name is empty";

    /// <summary>
    /// Whether etcd's response was nondeterministic because of the following race.
    /// 1. An Observe call starts while authentication is disabled. etcd implements Observe and every lock or election
    ///    wait as internal watches. These watches share one stream, which keeps the identity of the caller that opened
    ///    it, in this case an anonymous one.
    /// 2. The Observe call finishes, and the shared stream closes some time later.
    /// 3. Authentication is enabled, and an authorized user starts to wait. If the stream is still open, the wait uses
    ///    it and is rejected as anonymous.
    /// </summary>
    public bool IsNondeterministic =>
        Steps[^1] is Step.Acquire { As: not null } && Expected.EndsWith(AnonymousWatchError, StringComparison.Ordinal);

    public override string ToString()
    {
        var before = Steps.SkipLast(1).Select((step, n) => $"{n, 4} {Truncate($"{step}")}");
        return $"{string.Join('\n', before)}\n{Steps.Count - 1, 4} {Steps[^1]}\n\n"
            + $"expected (reference):\n{Expected}\nfound:\n{Found}";
    }

    static string Truncate(string text) => text.Length <= MaxDisplayLength ? text : $"{text[..MaxDisplayLength]}...";
}

/// <summary>
/// Runs one request sequence on two new clusters in lockstep. Both start empty, so their revisions must always match.
/// </summary>
sealed class DifferentialRun : IAsyncDisposable
{
    const int StepsBetweenStreamChecks = 25;
    static readonly TimeSpan EventTimeout = TimeSpan.FromSeconds(30);
    static readonly TimeSpan FutureDelay = TimeSpan.FromMilliseconds(150);

    readonly LoopbackCluster referenceCluster;
    readonly LoopbackCluster otherCluster;
    readonly IAsyncDisposable otherOwner;
    readonly ClusterUnderTest reference;
    readonly ClusterUnderTest other;
    readonly List<Step> executed = [];
    readonly bool[] catchingUp = new bool[ClusterUnderTest.Streams];

    DifferentialRun(
        LoopbackCluster referenceCluster,
        LoopbackCluster otherCluster,
        Func<Step, string, string>? tamper,
        TenantUnderTest? tenant = null
    )
    {
        (this.referenceCluster, this.otherCluster) = (referenceCluster, otherCluster);
        reference = new ClusterUnderTest(referenceCluster[0]);
        other = new ClusterUnderTest(otherCluster[0], tamper, tenant);
        otherOwner = tenant ?? (IAsyncDisposable)otherCluster;
    }

    public ClientModel Model { get; } = new();

    /// <summary>The number of successful responses.</summary>
    public int SuccessCount { get; private set; }

    public static async Task<DifferentialRun> StartAsync(
        Product product,
        int members,
        CancellationToken cancellationToken,
        Func<Step, string, string>? tamper = null,
        bool asTenant = false
    )
    {
        var referenceCluster = await LoopbackCluster.StartAsync(
            Product.Etcd,
            members,
            cancellationToken,
            MemoryDirectory,
            Flags
        );
        try
        {
            if (asTenant && await TenantUnderTest.StartAsync(members, Flags, cancellationToken) is var tenant)
                return new DifferentialRun(referenceCluster, tenant.Members, tamper, tenant);
            return new DifferentialRun(
                referenceCluster,
                await LoopbackCluster.StartAsync(product, members, cancellationToken, MemoryDirectory, Flags),
                tamper
            );
        }
        catch
        {
            await referenceCluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>A directory on an in-memory file system, or <c>null</c> if the machine has none.</summary>
    static string? MemoryDirectory => Directory.Exists("/dev/shm") ? "/dev/shm" : null;

    /// <summary>
    /// Only responses are compared, so durability and the password hashing cost do not matter. Tokens must not expire
    /// during a run.
    /// </summary>
    static readonly string[] Flags = ["--unsafe-no-fsync", "--bcrypt-cost", "4", "--auth-token-ttl", "3600"];

    /// <summary>Executes one step on both clusters and compares the responses.</summary>
    /// <exception cref="InvalidOperationException">A server exited or its connection failed.</exception>
    public Task<Difference?> ExecuteAsync(Step step) => WithLogsAsync(() => CompareAsync(step));

    /// <summary>Waits for all pending watch events and then compares the events that each watch received.</summary>
    public Task<Difference?> FinishAsync() => WithLogsAsync(CompareStreamsAsync);

    async Task<Difference?> WithLogsAsync(Func<Task<Difference?>> compare)
    {
        Exception? broken = null;
        try
        {
            var difference = await compare();
            if (referenceCluster[0].IsRunning && otherCluster[0].IsRunning)
                return difference;
        }
        catch (Exception e) when (e is Grpc.Core.RpcException or InvalidOperationException)
        {
            broken = e;
        }
        throw new InvalidOperationException(
            $"A server exited or its connection failed: {broken?.Message}\nlast steps:\n"
                + $"{string.Join('\n', executed.TakeLast(5))}\n{referenceCluster.Logs()}\n{otherCluster.Logs()}",
            broken
        );
    }

    async Task<Difference?> CompareAsync(Step step)
    {
        // The store closes the watch streams of a user who loses a permission, while etcd keeps them open.
        if (MayRevokePermissions(step) && await CompareAsync(new Step.WatchReset()) is { } before)
            return before;
        executed.Add(step);
        foreach (
            var stream in Enumerable.Range(0, ClusterUnderTest.Streams).Where(stream => IsStreamCheckDue(stream, step))
        )
        {
            if (
                await CompareStreamAsync(
                    stream,
                    step is Step.WatchReset or Step.WatchCancel || (catchingUp[stream] && IsCompaction(step))
                ) is
                { } behind
            )
                return behind;
        }
        var responses = await Task.WhenAll(reference.ExecuteAsync(step), other.ExecuteAsync(step));
        if (!responses[0].SameAs(responses[1]))
            return new Difference([.. executed], responses[0].Text, responses[1].Text);
        if (
            step is Step.WatchCreate { Request.StartRevision: > 0 } create
            && create.Request.StartRevision <= Model.Revision
        )
            catchingUp[create.Stream] = true;
        Model.Update(step, responses[0]);
        SuccessCount += responses[0].Response is null ? 0 : 1;
        return null;
    }

    static bool MayRevokePermissions(Step step) =>
        step
            is Step.Unary
            {
                Request: AuthEnableRequest
                    or AuthUserDeleteRequest
                    or AuthUserChangePasswordRequest
                    or AuthUserRevokeRoleRequest
                    or AuthRoleDeleteRequest
                    or AuthRoleGrantPermissionRequest
                    or AuthRoleRevokePermissionRequest
            };

    static bool IsCompaction(Step step) => step is Step.Unary { Request: CompactionRequest } or Step.Snapshot;

    /// <summary>
    /// Returns whether a watch stream must be compared before the step runs. Compaction and watch cancellation race
    /// with events in flight. Comparing the stream first ensures that the events that a watcher receives do not depend
    /// on timing.
    /// </summary>
    bool IsStreamCheckDue(int stream, Step step) =>
        step switch
        {
            Step.WatchCancel cancel => cancel.Stream == stream,
            Step.WatchProgress progress => progress.Stream == stream,
            Step.WatchReset => true,
            _ when IsCompaction(step) => true,
            _ => (executed.Count + (stream * StepsBetweenStreamChecks / ClusterUnderTest.Streams))
                % StepsBetweenStreamChecks
                == 0,
        };

    async Task<Difference?> CompareStreamsAsync()
    {
        for (var stream = 0; stream < ClusterUnderTest.Streams; stream++)
        {
            if (await CompareStreamAsync(stream, last: true) is { } behind)
                return behind;
        }
        return null;
    }

    /// <summary>Compares the events of one watch stream in the two clusters.</summary>
    /// <param name="last">
    /// Whether to wait for all pending events. This is necessary if the step cancels watches, or if it compacts
    /// revisions that the watches have not read yet.
    /// </param>
    async Task<Difference?> CompareStreamAsync(int stream, bool last)
    {
        if (!reference.HasStream(stream))
            return null;
        // If a stream has a watch on a future revision, there is no way to detect that all events have been delivered,
        // so the test waits for a fixed time. etcd sends pending events to lagging watchers ten times per second.
        var future = Model.MaxStartRevision(stream) > Model.Revision;
        if (!future && Model.LiveWatches(stream).Count > 0)
        {
            var settled = await Task.WhenAll(
                reference.SettleAsync(stream, Model.Revision),
                other.SettleAsync(stream, Model.Revision)
            );
            // A sequence that was shrunk, manually or automatically, may watch a future revision on this stream.
            // Neither cluster reports progress in that case, which does not count as a difference.
            if (settled[0] != settled[1])
                return new Difference([.. executed], Progress(stream, settled[0]), Progress(stream, settled[1]));
        }
        if (future && last)
            await Task.Delay(FutureDelay);
        catchingUp[stream] &= future && !last;
        return await StillDifferAfterTimeoutAsync(stream)
            ? new Difference([.. executed], reference.Transcript(stream), other.Transcript(stream))
            : null;
    }

    public async ValueTask DisposeAsync()
    {
        await reference.DisposeAsync();
        await other.DisposeAsync();
        await referenceCluster.DisposeAsync();
        await otherOwner.DisposeAsync();
    }

    string Progress(int stream, bool settled) =>
        $"stream {stream}: progress to {Model.Revision} {(settled ? "reported" : "never reported")}";

    async Task<bool> StillDifferAfterTimeoutAsync(int stream)
    {
        var started = Stopwatch.GetTimestamp();
        while (!string.Equals(reference.Transcript(stream), other.Transcript(stream), StringComparison.Ordinal))
        {
            if (Stopwatch.GetElapsedTime(started) > EventTimeout)
                return true;
            await Task.Delay(2);
        }
        return false;
    }
}
