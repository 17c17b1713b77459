using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Core.Model;
using Operator.Core.Restore;
using Operator.Core.Tenants;
using Store.Protocol.Tenants;

namespace Operator.Controller.Members;

/// <summary>Manages tenants through one member.</summary>
sealed class TenantClient(MemberSession member)
{
    /// <summary>The maximum size of a response, in bytes.</summary>
    public const int MaxResponseBytes = 2 << 20;

    /// <summary>The number of tenants in one page of a list. A tenant with the longest names takes 800 bytes.</summary>
    const int PageSize = 500;

    /// <summary>The maximum size of a whole list, in bytes. It exceeds the size of any valid list.</summary>
    const int MaxListBytes = 16 << 20;

    /// <summary>The store reads the recovery point before it responds, which can take minutes from a backup.</summary>
    static readonly TimeSpan RestoreTimeout = TimeSpan.FromMinutes(30);

    public UserClient Users => new(member);

    public ReplicationClient Replication => new(member);

    /// <summary>Returns the tenant or an error. Both are <c>null</c> if the tenant does not exist.</summary>
    public Task<(TenantRecord? Tenant, MemberError? Error)> GetAsync(string name) =>
        member.TryAsync<(TenantRecord?, MemberError?)>(
            async () =>
            {
                var request = new TenantGetRequest { Name = name, WithIssuer = true };
                return (Read((await member.Tenants.GetAsync(request, member.LongTimeout)).Tenant), null);
            },
            error => (null, error.Code == StatusCode.NotFound ? null : error)
        );

    /// <summary>Returns the summary and the tenants, or <c>null</c> if the member does not respond.</summary>
    public Task<(TenantsObservation Summary, IReadOnlyList<TenantRecord> Tenants)?> ListAsync() =>
        member.TryAsync<(TenantsObservation, IReadOnlyList<TenantRecord>)?>(
            async () =>
            {
                var list = await ListAsync(prefix: "", int.MaxValue);
                var settings = new ClusterSettings(list.Settings.RoleTenants, Read(list.ConfiguredDefaultLimits));
                var summary = new TenantsObservation(settings, Read(list.Settings.DefaultLimits))
                {
                    Count = list.Tenants.Count,
                    CommittedBytes = list.CommittedBytes,
                    ClusterQuotaBytes = list.ClusterQuotaBytes,
                };
                return (summary, [.. list.Tenants.Select(Read)]);
            },
            _ => null
        );

    /// <summary>
    /// Returns the names of up to <paramref name="limit"/> tenants of a namespace, or <c>null</c> if the member does
    /// not respond.
    /// </summary>
    public Task<IReadOnlyList<string>?> ListNamesAsync(string @namespace, int limit) =>
        member.TryAsync<IReadOnlyList<string>?>(
            async () => [.. (await ListAsync($"{@namespace}.", limit)).Tenants.Select(tenant => tenant.Name)],
            _ => null
        );

    /// <summary>
    /// Reads all pages of the tenants whose names start with the prefix, and returns them as one response.
    /// </summary>
    async Task<TenantListResponse> ListAsync(string prefix, int limit)
    {
        List<TenantInfo> tenants = [];
        for (var bytes = 0; bytes <= MaxListBytes; )
        {
            var request = new TenantListRequest
            {
                After = tenants.LastOrDefault()?.Name ?? prefix,
                Limit = Math.Min(PageSize, limit - tenants.Count),
            };
            var page = await member.Tenants.ListAsync(request, member.ShortTimeout);
            var matches = page
                .Tenants.TakeWhile(tenant => tenant.Name.StartsWith(prefix, StringComparison.Ordinal))
                .ToList();
            tenants.AddRange(matches);
            if (!page.More || matches.Count < request.Limit || tenants.Count >= limit)
            {
                page.Tenants.Clear();
                page.Tenants.AddRange(tenants);
                return page;
            }

            // Even an empty entry takes memory after it has been parsed.
            bytes += page.CalculateSize() + matches.Count * 128;
        }

        throw new InvalidDataException("the list of tenants is too large");
    }

    public Task<ReconcileError?> ConfigureAsync(ClusterSettings settings)
    {
        var changed = new TenantSettings
        {
            RoleTenants = settings.RoleTenants,
            DefaultLimits = Write(settings.Defaults),
        };
        return member.ChangeAsync(async () =>
            await member.Tenants.ConfigureAsync(new() { Settings = changed }, member.LongTimeout)
        );
    }

    public Task<ReconcileError?> CreateAsync(string name, LimitValues limits)
    {
        var request = new TenantCreateRequest
        {
            Name = name,
            Limits = Write(limits),
            Owner = StoreTenant.StoreOwner,
        };
        return member.ChangeAsync(async () => await member.Tenants.CreateAsync(request, member.LongTimeout));
    }

    public Task<ReconcileError?> SaveAsync(string name, TenantStep.Save step)
    {
        var endpoint = new TenantEndpoint
        {
            ServerNames = { step.Tls.ServerNames.Split(' ') },
            CertificatePem = ByteString.CopyFromUtf8(step.Tls.CertificatePem),
            KeyPem = ByteString.CopyFromUtf8(step.KeyPem),
            ClientCaPem = ByteString.CopyFromUtf8(step.Tls.ClientCAPem),
            Issuer = ByteString.CopyFromUtf8(step.Tls.Issuer),
        };
        var request = new TenantUpdateRequest
        {
            Name = name,
            Limits = Write(step.Limits),
            Endpoint = endpoint,
        };
        return member.ChangeAsync(async () => await member.Tenants.UpdateAsync(request, member.LongTimeout));
    }

    public Task<ReconcileError?> SetSuspendedAsync(string name, bool isSuspended) =>
        member.ChangeAsync(async () =>
            await member.Tenants.UpdateAsync(new() { Name = name, SuspendedByOwner = isSuspended }, member.LongTimeout)
        );

    /// <summary>Assigns an existing user to the tenant.</summary>
    public Task<ReconcileError?> AssignAsync(string name, string user) =>
        member.ChangeAsync(async () =>
            await member.Tenants.UpdateAsync(new() { Name = name, AddUsers = { user } }, member.LongTimeout)
        );

    /// <summary>Starts to delete the tenant with all of its data.</summary>
    public Task<ReconcileError?> DeleteAsync(string name) =>
        member.ChangeAsync(async () =>
            await member.Tenants.DeleteAsync(new() { Name = name, WithData = true }, member.LongTimeout)
        );

    /// <summary>Plans or starts the restore that <paramref name="restore"/> specifies.</summary>
    public Task<TenantRewindResponse> RestoreAsync(string name, StoreRestore restore, TenantRewindCall kind)
    {
        var request = new TenantRestoreRequest
        {
            Name = name,
            Token = restore.Metadata.Uid,
            DryRun = kind == TenantRewindCall.DryRun,
            To = restore.Spec.Time is { } time
                ? new() { TimeMs = DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds() }
                : new() { Revision = restore.Spec.Revision ?? 0 },
        };
        return member.TryAsync<TenantRewindResponse>(
            async () =>
            {
                var options = request.DryRun ? member.LongTimeout : member.Options(RestoreTimeout);
                var response = await member.Tenants.RestoreAsync(request, options);
                return request.DryRun
                    ? new TenantRewindResponse.Planned(
                        response.Plan.To.Revision,
                        response.Plan.Recreated + response.Plan.Changed + response.Plan.Deleted
                    )
                    : new TenantRewindResponse.Started(Read(response.Tenant.Operation));
            },
            error =>
                error.Code
                    is StatusCode.OutOfRange
                        or StatusCode.FailedPrecondition
                        or StatusCode.ResourceExhausted
                        or StatusCode.NotFound
                    ? new TenantRewindResponse.Rejected(error.Detail)
                    : new TenantRewindResponse.Unknown(error.Message)
        );
    }

    static TenantOperationRecord Read(TenantOperation operation) =>
        new(
            operation.Id,
            operation.Token,
            operation.To?.Revision ?? 0,
            operation.StartRevision,
            operation.ChangedKeys,
            IsRunning: operation.EndRevision == 0,
            BoundedText.Truncate(operation.Failure)
        );

    static TenantRecord Read(TenantInfo tenant) =>
        new(tenant.Name, tenant.Owner)
        {
            Id = tenant.Id,
            IsSuspendedByAdministrator = tenant.Suspended,
            IsSuspendedBySpec = tenant.SuspendedByOwner,
            Operation = tenant.Operation is { } operation ? Read(operation) : null,
            Phase = tenant.State switch
            {
                TenantState.Restoring => TenantPhase.Restoring,
                TenantState.Importing => TenantPhase.Importing,
                TenantState.Deleting => TenantPhase.Deleting,
                TenantState.Receiving => TenantPhase.Receiving,
                TenantState.Moved => TenantPhase.Moved,
                _ => TenantPhase.Active,
            },
            WasReceived =
                tenant is { State: TenantState.Active, Operation: { State: TenantState.Receiving, Failure: "" } },
            Users = tenant.Users,
            Limits = Read(tenant.Limits),
            EffectiveQuota = tenant.EffectiveLimits?.QuotaBytes ?? 0,
            Tls = Read(tenant.Endpoint ?? new()),
            UsedBytes = tenant.UsedBytes,
            Keys = tenant.Keys,
            Leases = tenant.Leases,
        };

    static TenantTls Read(TenantEndpoint endpoint) =>
        new(
            TenantTls.Join(endpoint.ServerNames),
            endpoint.CertificatePem.ToStringUtf8(),
            endpoint.ClientCaPem.ToStringUtf8()
        )
        {
            Issuer = endpoint.Issuer.ToStringUtf8(),
        };

    static LimitValues Read(TenantLimits? limits) =>
        limits is null
            ? new()
            : new(
                limits.QuotaBytes,
                limits.MaxLeases,
                limits.MaxWatches,
                limits.MaxConnections,
                limits.WriteBytesPerSecond
            );

    /// <summary>Sets every field, so that a limit that was removed from the spec returns to its default.</summary>
    static TenantLimits Write(LimitValues limits) =>
        new()
        {
            QuotaBytes = limits.QuotaBytes,
            MaxLeases = limits.Leases,
            MaxWatches = limits.Watches,
            MaxConnections = limits.Connections,
            WriteBytesPerSecond = limits.WriteBytesPerSecond,
        };
}
