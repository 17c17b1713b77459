using k8s.Models;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.LeaderElection;

/// <summary>
/// Elects one active operator process through a Lease, which is acquired and renewed by compare-and-swap.
/// </summary>
/// <remarks>
/// The election relies on these rules:
/// - The wall clock of another holder is never trusted. A Lease is considered expired when <em>this</em> process has
///   observed no change to it for the full Lease duration.
/// - Leadership lasts until a deadline on the monotonic clock. The deadline is measured from just <em>before</em> the
///   renewal was sent, and it passes before the Lease expires. The holder therefore stops writing before another
///   process can start, even if the renewal hangs or the process is paused.
/// - A failed renewal is retried until that deadline, so that one lost packet does not cause a failover.
/// </remarks>
sealed partial class LeaderElector(KubeApi api, ObjectKey key, string identity, TimeProvider time, ILogger log)
{
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(15);
    public static readonly TimeSpan RenewDeadline = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(2);

    /// <summary>As in client-go, a request that hangs leaves time for another attempt before the deadline.</summary>
    static readonly TimeSpan AttemptTimeout = RenewDeadline / 2;

    string? observedVersion;
    long observedAt;
    V1Lease? lease;

    /// <summary>
    /// Acquires the Lease, runs the <paramref name="lead"/> callback while holding the Lease, and releases the Lease on
    /// shutdown.
    /// </summary>
    /// <returns><c>true</c> if the Lease was lost, or <c>false</c> if cancellation was requested.</returns>
    public async Task<bool> RunAsync(Func<LeadershipGuard, Task> lead, CancellationToken cancellation)
    {
        var held = await AcquireAsync(cancellation);
        using var guard = new LeadershipGuard(
            time,
            held + RenewDeadline.Ticks * time.TimestampFrequency / TimeSpan.TicksPerSecond,
            cancellation
        );
        OperatorMetrics.Leader.Observe(() => 1, key.Name);
        LogLeading(identity);
        using var renewing = CancellationTokenSource.CreateLinkedTokenSource(guard.Lost);
        var renewal = RenewAsync(guard, renewing.Token);
        try
        {
            await lead(guard);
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

    /// <summary>Waits until the Lease is acquired.</summary>
    /// <returns>The timestamp from which the Lease duration is counted.</returns>
    async Task<long> AcquireAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var started = time.GetTimestamp();
            if (await TryAsync(TryAcquireAsync, cancellation))
                return started;
            await Task.Delay(Jittered(), time, cancellation);
        }
    }

    async Task RenewAsync(LeadershipGuard guard, CancellationToken cancellation)
    {
        using var period = new PeriodicTimer(RetryPeriod, time);
        try
        {
            while (await period.WaitForNextTickAsync(cancellation))
            {
                var started = time.GetTimestamp();
                if (await TryAsync(TryRenewAsync, cancellation))
                    guard.Extend(started, RenewDeadline);
            }
        }
        catch (OperationCanceledException)
        {
            // Leadership was lost, or the process is shutting down.
        }
    }

    async Task<bool> TryAsync(Func<CancellationToken, Task<bool>> attempt, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(AttemptTimeout, time);
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            return await attempt(limited.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            LogLeaseFailed($"the API server did not accept the request within {AttemptTimeout.TotalSeconds:0} s");
            return false;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            LogLeaseFailed(failure.Message);
            return false;
        }
    }

    async Task<bool> TryAcquireAsync(CancellationToken cancellation)
    {
        var current = await api.GetAsync<V1Lease>(key, cancellation);
        if (current.Error is { NotFound: true })
            return HandleResponse(await api.CreateAsync(CreateLease(transitions: 0), cancellation));
        if (current.Value is not { } lease)
            return HandleError(current.Error!);
        if (lease.Metadata.ResourceVersion != observedVersion)
        {
            observedVersion = lease.Metadata.ResourceVersion;
            observedAt = time.GetTimestamp();
        }
        // A manually created Lease may have no spec.
        var held = lease.Spec ?? new V1LeaseSpec();
        var free =
            string.IsNullOrEmpty(held.HolderIdentity)
            || held.HolderIdentity == identity
            || time.GetElapsedTime(observedAt) > TimeSpan.FromSeconds(held.LeaseDurationSeconds ?? 0);
        if (!free)
            return false;
        lease.Spec = CreateLease((held.LeaseTransitions ?? 0) + 1).Spec;
        lease.Metadata.EnsureLabels()[Labels.ManagedBy] = Labels.Operator;
        return HandleResponse(await api.ReplaceAsync(lease, cancellation));
    }

    async Task<bool> TryRenewAsync(CancellationToken cancellation)
    {
        var currentLease = lease!;
        currentLease.Spec.RenewTime = time.GetUtcNow().UtcDateTime;
        var response = await api.ReplaceAsync(currentLease, cancellation);
        if (response.Error is not { Conflict: true })
            return HandleResponse(response);
        // An earlier renewal may have succeeded even though its response was lost. In that case, this process still
        // holds the Lease, at a newer version.
        var current = await api.GetAsync<V1Lease>(key, cancellation);
        if (current.Value?.Spec?.HolderIdentity == identity)
            lease = current.Value;
        return false;
    }

    async Task ReleaseAsync()
    {
        try
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(3));
            var currentLease = lease!;
            currentLease.Spec.HolderIdentity = "";
            currentLease.Spec.LeaseDurationSeconds = 1;
            await api.ReplaceAsync(currentLease, timeout.Token);
            LogReleased(identity);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            LogLeaseFailed(failure.Message);
        }
    }

    bool HandleResponse(ApiResult<V1Lease> response)
    {
        if (response.Value is null)
            return HandleError(response.Error!);
        lease = response.Value;
        return true;
    }

    bool HandleError(ApiError error)
    {
        if (!error.Conflict)
            LogLeaseFailed(error.ToString());
        return false;
    }

    /// <summary>Returns whether the Lease belongs to an installation of this operator.</summary>
    public static bool IsOperatorLease(V1Lease lease) => lease.GetLabel(Labels.ManagedBy) == Labels.Operator;

    V1Lease CreateLease(int transitions)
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

    static TimeSpan Jittered() => RetryPeriod * (0.8 + Random.Shared.NextDouble() * 0.4);

    [LoggerMessage(LogLevel.Information, "{Identity} became the leader")]
    partial void LogLeading(string identity);

    [LoggerMessage(LogLevel.Warning, "failed to acquire or renew the Lease: {Error}")]
    partial void LogLeaseFailed(string error);

    [LoggerMessage(LogLevel.Information, "{Identity} released the Lease")]
    partial void LogReleased(string identity);
}
