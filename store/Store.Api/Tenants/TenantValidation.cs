using Grpc.Core;
using Store.Protocol.Tenants;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.Api.Tenants;

/// <summary>
/// Validates tenant requests before they are proposed. Each check returns the error, or <c>null</c> if the request is
/// valid. Conflicts between tenants are detected by the state machine.
/// </summary>
static class TenantValidation
{
    const int MaxUsersPerRequest = 100;
    const int MaxOwnerLength = 1_024;

    /// <summary>
    /// The maximum memory usage of all tenants with their users and roles. Every member loads them at startup, and no
    /// quota covers them. The limit fits 10,000 tenants with endpoints.
    /// </summary>
    const long MaxTotalBytes = 96 << 20;

    public static Status? Check(TenantCreateRequest request, StateView view) =>
        Check(request.Limits)
        ?? CheckUsers(request.Users.Count)
        ?? CheckOwner(request.Owner)
        ?? EndpointValidation.Check(request.Endpoint, view.Cluster)
        ?? CheckGrowth(view.Auth, request.CalculateSize());

    public static Status? Check(TenantUpdateRequest request, StateView view) =>
        Check(request.Limits)
        ?? CheckUsers(request.AddUsers.Count + request.RemoveUsers.Count)
        ?? CheckDisjoint(request)
        ?? CheckOwner(request.Owner)
        ?? EndpointValidation.Check(request.Endpoint, view.Cluster)
        ?? CheckGrowth(view.Auth, GrowthOf(request, view.Auth.Tenants.Find(request.Name)));

    public static Status? Check(TenantSettings? settings) =>
        settings?.MaxSourceRevision is < 0 or > RevisionLimits.MaxTarget
            ? Invalid($"max_source_revision must be between 1 and {RevisionLimits.MaxTarget}, or 0 for the default")
            : Check(settings?.DefaultLimits);

    public static Status? Check(TenantLimits? limits) =>
        limits is null
            ? null
            : CheckLimit("quota_bytes", limits.QuotaBytes)
                ?? CheckLimit("max_leases", limits.MaxLeases)
                ?? CheckLimit("max_watches", limits.MaxWatches)
                ?? CheckLimit("max_connections", limits.MaxConnections)
                ?? CheckLimit("write_bytes_per_second", limits.WriteBytesPerSecond);

    static Status? CheckLimit(string field, long limit) =>
        limit < -1
            ? Invalid($"{field} is {limit}: use a positive limit, 0 for the cluster's default, or -1 for no limit")
            : null;

    static Status? CheckUsers(int count) =>
        count > MaxUsersPerRequest
            ? Invalid($"the request changes {count} users: change at most {MaxUsersPerRequest} at a time")
            : null;

    static Status? CheckDisjoint(TenantUpdateRequest request) =>
        request.AddUsers.Intersect(request.RemoveUsers).FirstOrDefault() is { } user
            ? Invalid($"user {TenantErrors.Quote(user)} is both added and removed: specify only one of the two")
            : null;

    static Status? CheckOwner(string owner) =>
        owner.Length > MaxOwnerLength
            ? Invalid($"the owner is too long: use at most {MaxOwnerLength} characters")
            : null;

    /// <summary>A certificate renewal does not count as growth, so that it succeeds even at the limit.</summary>
    static long GrowthOf(TenantUpdateRequest request, Tenant? tenant) =>
        request.AddUsers.Sum(user => user.Length)
        + (tenant?.Record.Endpoint is { ServerNames.Count: > 0 } ? 0 : request.Endpoint?.CalculateSize() ?? 0);

    static Status? CheckGrowth(AuthView auth, long added) =>
        added > 0 && auth.Bytes + added > MaxTotalBytes
            ? new Status(
                StatusCode.ResourceExhausted,
                $"the total size of tenants, users and roles cannot exceed {MaxTotalBytes >> 20} MiB: delete unused"
                    + " tenants, or use another cluster"
            )
            : null;

    static Status Invalid(string text) => new(StatusCode.InvalidArgument, text);
}
