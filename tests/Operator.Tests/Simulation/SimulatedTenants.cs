using Google.Protobuf;
using Store.Protocol.Tenants;

namespace Operator.Tests;

/// <summary>Simulates the members' TenantService.</summary>
sealed class SimulatedTenants(SimulatedUsers users)
{
    public const string Service = "/storecluster.tenant.TenantService/";
    public const long ClusterQuota = 2L << 30;
    public const long DefaultWatches = 1000;

    const int NotFound = 5,
        AlreadyExists = 6;

    uint lastId;

    public SortedDictionary<string, TenantInfo> All { get; } = new(StringComparer.Ordinal);

    /// <summary>The requests that started a restore.</summary>
    public List<TenantRestoreRequest> Restores { get; } = [];

    public TenantSettings Settings { get; } = new() { DefaultLimits = new() };

    public IMessage Reply(string method, byte[] body) =>
        method switch
        {
            "Get" => Get(TenantGetRequest.Parser.ParseFrom(body)),
            "List" => List(TenantListRequest.Parser.ParseFrom(body)),
            "Create" => Create(TenantCreateRequest.Parser.ParseFrom(body)),
            "Update" => Update(TenantUpdateRequest.Parser.ParseFrom(body)),
            "Delete" => Delete(TenantDeleteRequest.Parser.ParseFrom(body).Name),
            "Restore" => Restore(TenantRestoreRequest.Parser.ParseFrom(body)),
            "Configure" => Configure(TenantConfigureRequest.Parser.ParseFrom(body).Settings),
            _ => throw new SimulatedRejection(12, $"{method} is not simulated"),
        };

    public IEnumerable<string> UsersOf(string tenant) =>
        users.Users.Where(user => user.Value.Tenant == tenant).Select(user => user.Key);

    /// <summary>Completes a deletion. The tenant's users remain, without a role.</summary>
    public void Remove(string name)
    {
        All.Remove(name);
        foreach (var user in UsersOf(name).ToList())
            users.Users[user] = users.Users[user] with { Tenant = null };
    }

    TenantInfo Find(string name) => All.GetValueOrDefault(name) ?? throw new SimulatedRejection(NotFound, "not found");

    TenantResponse Get(TenantGetRequest request) => Describe(Find(request.Name), request.WithIssuer);

    TenantResponse Describe(TenantInfo stored, bool withIssuer = false)
    {
        var tenant = stored.Clone();
        tenant.Users.Add(UsersOf(tenant.Name));
        tenant.Endpoint?.KeyPem = ByteString.Empty;
        if (!withIssuer)
            tenant.Endpoint?.Issuer = ByteString.Empty;
        var quota = tenant.Limits?.QuotaBytes is > 0 and var own ? own : Settings.DefaultLimits.QuotaBytes;
        tenant.EffectiveLimits = new() { QuotaBytes = quota > 0 ? quota : -1 };
        return new() { Tenant = tenant };
    }

    TenantListResponse List(TenantListRequest request)
    {
        var tenants = All.Values.Select(tenant => Describe(tenant).Tenant).ToList();
        var remaining = tenants.Where(tenant => string.CompareOrdinal(tenant.Name, request.After) > 0).ToList();
        var limit = request.Limit > 0 ? request.Limit : remaining.Count;
        var settings = Settings.Clone();
        if (settings.DefaultLimits.MaxWatches == 0)
            settings.DefaultLimits.MaxWatches = DefaultWatches;
        return new()
        {
            Tenants = { remaining.Take(limit) },
            More = remaining.Count > limit,
            Settings = settings,
            ConfiguredDefaultLimits = Settings.DefaultLimits,
            CommittedBytes = tenants.Sum(tenant => Math.Max(0, tenant.EffectiveLimits.QuotaBytes)),
            ClusterQuotaBytes = ClusterQuota,
        };
    }

    TenantResponse Create(TenantCreateRequest request)
    {
        var tenant = new TenantInfo
        {
            Name = request.Name,
            Id = ++lastId,
            Owner = request.Owner,
            Limits = request.Limits,
            Endpoint = request.Endpoint,
        };
        return All.TryAdd(tenant.Name, tenant)
            ? Describe(tenant)
            : throw new SimulatedRejection(AlreadyExists, "exists");
    }

    TenantResponse Update(TenantUpdateRequest request)
    {
        var tenant = Find(request.Name);
        tenant.Limits = request.Limits ?? tenant.Limits;
        tenant.Endpoint = request.Endpoint ?? tenant.Endpoint;
        tenant.Suspended = request.HasSuspended ? request.Suspended : tenant.Suspended;
        tenant.SuspendedByOwner = request.HasSuspendedByOwner ? request.SuspendedByOwner : tenant.SuspendedByOwner;
        foreach (var user in request.AddUsers)
            users.Users[user] = users.Users.GetValueOrDefault(user, new("", Root: false)) with { Tenant = tenant.Name };
        return Describe(tenant);
    }

    /// <summary>A tenant with keys stays in the state Deleting until the test removes it.</summary>
    TenantResponse Delete(string name)
    {
        var tenant = Find(name);
        tenant.State = TenantState.Deleting;
        if (tenant.Keys == 0)
            Remove(name);
        return Describe(tenant);
    }

    /// <summary>
    /// Completes the restore at once. A repeated token is not recognized, so that tests can detect it.
    /// </summary>
    TenantResponse Restore(TenantRestoreRequest request)
    {
        var tenant = Find(request.Name);
        if (request.DryRun)
            return new()
            {
                Plan = new()
                {
                    To = new() { Revision = 40 },
                    Recreated = 2,
                    Deleted = 1,
                },
            };
        Restores.Add(request);
        tenant.Operation = new()
        {
            Id = (ulong)Restores.Count,
            Token = request.Token,
            StartRevision = 90,
            EndRevision = 91,
        };
        return Describe(tenant);
    }

    TenantConfigureResponse Configure(TenantSettings settings)
    {
        Settings.MergeFrom(settings);
        return new() { Settings = Settings };
    }
}
