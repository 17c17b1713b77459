using System.Buffers.Binary;
using System.Collections.Immutable;
using Google.Protobuf;
using Store.Raft;
using Store.State.Engine;
using Store.State.Keyspaces;

namespace Store.State.Auth;

/// <summary>A user account.</summary>
/// <param name="PasswordHash">
/// The bcrypt hash. It is empty for users that authenticate with a client certificate.
/// </param>
/// <param name="NoPassword">Whether the user can authenticate only with a client certificate.</param>
/// <param name="Roles">
/// The distinct role names in byte order. A listed role does not have to exist. It may have been deleted, or it may be
/// a built-in role such as "root".
/// </param>
/// <param name="PasswordSince">
/// The auth revision at which the user was created or the password was last set. Older tokens are invalid.
/// </param>
public sealed record AuthUser(
    string Name,
    ReadOnlyMemory<byte> PasswordHash,
    bool NoPassword,
    ImmutableArray<string> Roles,
    ulong PasswordSince
)
{
    const byte Format = 1;
    const int HeaderBytes = 1 + sizeof(ulong);

    /// <summary>
    /// The tenant that the user has left, or <c>null</c>. Its owner may still have the user's password, a token or a
    /// certificate with the user's name.
    /// </summary>
    public (uint Id, string Name)? FormerTenant { get; init; }

    /// <summary>The approximate memory usage, in bytes.</summary>
    public long Bytes =>
        200
        + 2L * (Name.Length + (FormerTenant?.Name.Length ?? 0))
        + PasswordHash.Length
        + Roles.Sum(role => 50 + 2L * role.Length);

    /// <summary>Whether the user has the root role, which grants all permissions.</summary>
    public bool IsRoot => Roles.Contains(AuthView.Root);

    /// <summary>Returns whether the user's credentials were issued for a tenant other than the given one.</summary>
    /// <param name="tenant">The tenant, or <c>null</c> if it is about to be created.</param>
    public bool HasLeftOtherThan(Tenant? tenant) => FormerTenant is { } former && former.Id != tenant?.Id;

    internal AuthUser Leaving(Tenant? tenant) =>
        tenant is null || IsRoot ? this : this with { FormerTenant = (tenant.Id, tenant.Name) };

    /// <summary>Converts the user to the message that etcd stores in its backend.</summary>
    public Protocol.Authpb.User ToMessage() =>
        new()
        {
            Name = ByteString.CopyFromUtf8(Name),
            Password = ByteString.CopyFrom(PasswordHash.Span),
            Roles = { Roles },
            Options = new() { NoPassword = NoPassword },
            FormerTenantId = FormerTenant?.Id ?? 0,
            FormerTenantName = FormerTenant?.Name ?? "",
        };

    public static AuthUser FromMessage(Protocol.Authpb.User message, ulong passwordSince) =>
        new(
            message.Name.ToStringUtf8(),
            message.Password.Memory,
            message.Options?.NoPassword ?? false,
            [.. message.Roles],
            passwordSince
        )
        {
            FormerTenant = message.FormerTenantId == 0 ? null : (message.FormerTenantId, message.FormerTenantName),
        };

    /// <summary>Encodes the format byte, <see cref="PasswordSince"/> and the protobuf message, in that order.</summary>
    internal byte[] Encode() => [Format, .. BigEndian.GetBytes(PasswordSince), .. ToMessage().ToByteArray()];

    internal static AuthUser Decode(byte[] row)
    {
        if (row.Length == 0 || row[0] != Format)
            throw new StateFormatException(row.Length == 0 ? (byte)0 : row[0], Format);
        Invariant.Require(row.Length >= HeaderBytes);
        return FromMessage(
            Protocol.Authpb.User.Parser.ParseFrom(row.AsSpan(HeaderBytes)),
            BinaryPrimitives.ReadUInt64BigEndian(row.AsSpan(1))
        );
    }
}
