using Google.Protobuf;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;

namespace Store.Simulation;

/// <summary>The number of times that each stage in the life of a tenant was reached.</summary>
public readonly record struct TenantReport(int Created, int Removed, int Batches, int QuotaRejections);

sealed record ModelTenant(uint Id, string Name, ByteString Prefix)
{
    public long Quota { get; set; } = long.MaxValue / 2;

    public long CreatedRevision { get; init; }

    /// <summary>The running operation, which fences the tenant.</summary>
    public TenantOperation? Operation { get; set; }
}

/// <summary>
/// The keys with a prefix that a tenant owns or once owned. The region with the empty prefix has all other keys.
/// </summary>
sealed record ModelRegion(ByteString Prefix)
{
    public long Point { get; set; } = -1;

    public long Floor { get; set; } = -1;
}

/// <summary>The reference model of the tenants, compaction points and history floors.</summary>
sealed class ModelTenants
{
    /// <summary>The revisions at which a tenant has the partial result of a restore, import or deletion.</summary>
    readonly List<PartialState> partialStates = [];
    uint lastId;

    public List<ModelTenant> All { get; } = [];

    public List<ModelRegion> Regions { get; } = [new(ByteString.Empty)];

    public TenantReport Report { get; set; }

    public long LowestPoint => Regions.Min(region => region.Point);

    /// <summary>Returns the tenant with the given name, which is also the name of its user.</summary>
    public ModelTenant? Of(string name) => All.Find(tenant => tenant.Name == name);

    public static ModelRegion RegionOf(List<ModelRegion> regions, ByteString key) =>
        regions.FindLast(region => key.Span.StartsWith(region.Prefix.Span))!;

    public long PointOf(ByteString key) => RegionOf(Regions, key).Point;

    /// <summary>Returns the region of a tenant, or the regions that no tenant owns.</summary>
    public List<ModelRegion> RegionsOf(ModelTenant? tenant) => Regions.FindAll(region => OwnerOf(region) == tenant);

    public ModelTenant Add(string name, ByteString? rolePrefix, long revision)
    {
        lastId++;
        var tenant = new ModelTenant(lastId, name, rolePrefix ?? Keyspace.PrefixOf(lastId))
        {
            CreatedRevision = revision,
        };
        All.Add(tenant);
        if (RegionsOf(tenant).Count == 0)
            Regions.Add(Regions[0] with { Prefix = tenant.Prefix });
        Report = Report with { Created = Report.Created + 1 };
        return tenant;
    }

    public void Remove(ModelTenant tenant, long revision)
    {
        Compact(tenant, revision);
        All.Remove(tenant);
        Report = Report with { Removed = Report.Removed + 1 };
    }

    /// <summary>The revision after which a standby needs the history.</summary>
    public long OldestSlot { get; set; } = long.MaxValue;

    public void Compact(ModelTenant tenant, long revision) =>
        Raise(RegionsOf(tenant), revision, point: true, floor: false);

    public void Raise(List<ModelRegion> regions, long revision, bool point, bool floor)
    {
        foreach (var region in regions)
        {
            if (point)
                region.Point = Math.Max(region.Point, revision);
            var held = OwnerOf(region)?.Operation is { State: TenantState.Restoring } restore
                ? restore.To.Revision
                : long.MaxValue;
            if (floor)
                region.Floor = Math.Max(
                    region.Floor,
                    Math.Min(Math.Min(revision, OldestSlot), Math.Min(region.Point, held))
                );
        }
    }

    public ModelTenant? OwnerOf(ModelRegion region) => All.Find(tenant => tenant.Prefix == region.Prefix);

    public void RecordBatch(ModelTenant tenant, long revision)
    {
        if (RunningFor(tenant) is { } running)
            running.LastBatch = revision;
        else
            partialStates.Add(new(tenant.Id, revision) { LastBatch = revision });
    }

    public void RecordEnd(ModelTenant tenant) => RunningFor(tenant)?.HasEnded = true;

    /// <summary>Takes over the tenants of a promoted standby, which must not serve a partial state.</summary>
    public ModelTenants Fork(long replicated, TenantDirectory promoted)
    {
        var fork = new ModelTenants { lastId = promoted.Catalog.LastId, Report = Report };
        fork.Regions.AddRange(
            Regions
                .Skip(1)
                .Where(region => promoted.All.Any(each => each.Keys.From == region.Prefix) || IsAllocated(region))
                .Select(region => new ModelRegion(region.Prefix))
        );
        fork.All.AddRange(promoted.All.OrderBy(tenant => tenant.Id).Select(Adopt));
        foreach (var partial in partialStates.Where(each => each.Includes(replicated)))
        {
            if (fork.All.Find(tenant => tenant.Id == partial.Tenant) is { Operation: null } exposed)
                throw new SimulationFailureException($"after a failover, {exposed.Name} serves a partial state");
            fork.partialStates.Add(new(partial.Tenant, partial.FirstBatch) { LastBatch = replicated });
        }
        return fork;

        bool IsAllocated(ModelRegion region) =>
            region.Prefix == TenantWorkload.RolePrefix
            || Enumerable
                .Range(1, (int)promoted.Catalog.LastId)
                .Any(id => Keyspace.PrefixOf((uint)id) == region.Prefix);
    }

    static ModelTenant Adopt(Tenant stored) =>
        new(stored.Id, stored.Name, stored.Keys.From)
        {
            CreatedRevision = stored.Record.CreatedRevision,
            Quota = stored.Record.Limits is { QuotaBytes: > 0 and var quota } ? quota : long.MaxValue / 2,
            Operation = stored.IsFenced ? stored.Record.Operation : null,
        };

    PartialState? RunningFor(ModelTenant tenant) =>
        partialStates.Find(each => each.Tenant == tenant.Id && !each.HasEnded);

    sealed record PartialState(uint Tenant, long FirstBatch)
    {
        public long LastBatch { get; set; }

        public bool HasEnded { get; set; }

        public bool Includes(long revision) => FirstBatch <= revision && (!HasEnded || revision < LastBatch);
    }
}
