using k8s.Models;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.LeaderElection;

/// <summary>Elects one active operator process through a Lease, acquired and renewed by compare-and-swap.</summary>
/// <remarks>
/// What is believed and what is not:
///   - The other holder's wall clock is never believed. A lease has run out when <em>this</em> process has seen the
///     same version of it for its whole duration.
///   - Leadership is held up to a deadline on the monotonic clock, counted from <em>before</em> the renewal was sent,
///     and shorter than the lease: the holder stops writing before anybody else may start, also when the renewal hangs
///     or the process was stopped for a while.
///   - A renewal that fails is tried again until that deadline. One lost packet must not cost the leadership.
/// </remarks>
sealed partial class LeaderElector(KubeApi api, ObjectKey key, string identity, TimeProvider time, ILogger log)
{
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(15);
    public static readonly TimeSpan RenewDeadline = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan Retry = TimeSpan.FromSeconds(2);

    string? seenVersion;
    long seenAt;
    V1Lease? lease;

    /// <summary>Waits for the lease, runs <paramref name="lead"/> while it is held, and gives it back when that has
    /// ended.</summary>
    /// <returns>True when the lease was lost, false when <paramref name="cancellation"/> ended it.</returns>
    public async Task<bool> RunAsync(Func<Fence, Task> lead, CancellationToken cancellation)
    {
        var held = await AcquireAsync(cancellation);
        using var fence = new Fence(
            time,
            held + RenewDeadline.Ticks * time.TimestampFrequency / TimeSpan.TicksPerSecond,
            cancellation
        );
        OperatorMetrics.Leader.Observe(() => 1, key.Name);
        LogLeading(identity);
        using var renewing = CancellationTokenSource.CreateLinkedTokenSource(fence.Lost);
        var renewal = RenewAsync(fence, renewing.Token);
        try
        {
            await lead(fence);
        }
        finally
        {
            OperatorMetrics.Leader.Observe(() => 0, key.Name);
            await renewing.CancelAsync();
            await renewal;
        }

        if (!cancellation.IsCancellationRequested)
            return true;
        await ReleaseAsync();
        return false;
    }

    /// <returns>The timestamp from which the lease counts.</returns>
    async Task<long> AcquireAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var started = time.GetTimestamp();
            if (await TryAsync(TakeAsync, cancellation))
                return started;
            await Task.Delay(Jittered(), time, cancellation);
        }
    }

    async Task RenewAsync(Fence fence, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Retry, time, cancellation);
                var started = time.GetTimestamp();
                if (await TryAsync(KeepAsync, cancellation))
                    fence.Extend(started, RenewDeadline);
            }
        }
        catch (OperationCanceledException)
        {
            // Leadership ended, one way or the other.
        }
    }

    async Task<bool> TryAsync(Func<CancellationToken, Task<bool>> attempt, CancellationToken cancellation)
    {
        try
        {
            return await attempt(cancellation);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            LogLeaseFailed(failure.Message);
            return false;
        }
    }

    async Task<bool> TakeAsync(CancellationToken cancellation)
    {
        var there = await api.GetAsync<V1Lease>(key, cancellation);
        if (there.Error is { NotFound: true })
            return Kept(await api.CreateAsync(Fresh(transitions: 0), cancellation));
        if (there.Value is not { } lease)
            return Refused(there.Error!);
        if (lease.Metadata.ResourceVersion != seenVersion)
            (seenVersion, seenAt) = (lease.Metadata.ResourceVersion, time.GetTimestamp());
        // One that somebody made by hand need not have any.
        var held = lease.Spec ?? new V1LeaseSpec();
        var free =
            string.IsNullOrEmpty(held.HolderIdentity)
            || held.HolderIdentity == identity
            || time.GetElapsedTime(seenAt) > TimeSpan.FromSeconds(held.LeaseDurationSeconds ?? 0);
        if (!free)
            return false;
        lease.Spec = Fresh((held.LeaseTransitions ?? 0) + 1).Spec;
        lease.Metadata.EnsureLabels()[Labels.ManagedBy] = Labels.Operator;
        return Kept(await api.ReplaceAsync(lease, cancellation));
    }

    async Task<bool> KeepAsync(CancellationToken cancellation)
    {
        var mine = lease!;
        mine.Spec.RenewTime = time.GetUtcNow().UtcDateTime;
        var response = await api.ReplaceAsync(mine, cancellation);
        if (response.Error is not { Conflict: true })
            return Kept(response);
        // An earlier renewal may have arrived although its answer was lost. Then the Lease is still ours, in a newer
        // version.
        var there = await api.GetAsync<V1Lease>(key, cancellation);
        if (there.Value?.Spec?.HolderIdentity == identity)
            lease = there.Value;
        return false;
    }

    async Task ReleaseAsync()
    {
        try
        {
            using var hurry = new CancellationTokenSource(TimeSpan.FromSeconds(3));
            var mine = lease!;
            mine.Spec.HolderIdentity = "";
            mine.Spec.LeaseDurationSeconds = 1;
            await api.ReplaceAsync(mine, hurry.Token);
            LogReleased(identity);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            LogLeaseFailed(failure.Message);
        }
    }

    bool Kept(ApiResult<V1Lease> response)
    {
        if (response.Value is null)
            return Refused(response.Error!);
        lease = response.Value;
        return true;
    }

    bool Refused(ApiError error)
    {
        if (!error.Conflict)
            LogLeaseFailed(error.ToString());
        return false;
    }

    /// <summary>Whether an operator like this one keeps it.</summary>
    public static bool IsOperators(V1Lease lease) => lease.GetLabel(Labels.ManagedBy) == Labels.Operator;

    V1Lease Fresh(int transitions)
    {
        var now = time.GetUtcNow().UtcDateTime;
        return new V1Lease
        {
            ApiVersion = "coordination.k8s.io/v1",
            Kind = "Lease",
            Metadata = new V1ObjectMeta
            {
                Name = key.Name,
                NamespaceProperty = key.Namespace,
                Labels = new Dictionary<string, string> { [Labels.ManagedBy] = Labels.Operator },
            },
            Spec = new V1LeaseSpec
            {
                HolderIdentity = identity,
                LeaseDurationSeconds = (int)Duration.TotalSeconds,
                AcquireTime = now,
                RenewTime = now,
                LeaseTransitions = transitions,
            },
        };
    }

    static TimeSpan Jittered() => Retry * (0.8 + Random.Shared.NextDouble() * 0.4);

    [LoggerMessage(LogLevel.Information, "{Identity} leads")]
    partial void LogLeading(string identity);

    [LoggerMessage(LogLevel.Warning, "the lease could not be taken or renewed: {Error}")]
    partial void LogLeaseFailed(string error);

    [LoggerMessage(LogLevel.Information, "{Identity} gave the lease back")]
    partial void LogReleased(string identity);
}
