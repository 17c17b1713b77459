using System.Collections.Immutable;
using Google.Protobuf;
using Store.State.Engine;
using PermissionType = Store.Protocol.Authpb.Permission.Types.Type;

namespace Store.State.Auth;

/// <summary>
/// Grants access to a single key or to the range [key, end). If the end is a single zero byte, the range has no upper
/// bound.
/// </summary>
public sealed record RangePermission(PermissionType Type, ByteString Key, ByteString RangeEnd)
{
    public bool Reads => Type is PermissionType.Read or PermissionType.Readwrite;

    public bool Writes => Type is PermissionType.Write or PermissionType.Readwrite;

    public Protocol.Authpb.Permission ToMessage() =>
        new()
        {
            PermType = Type,
            Key = Key,
            RangeEnd = RangeEnd,
        };
}

/// <summary>A named set of permissions.</summary>
/// <param name="Permissions">The permissions, ordered by key and then by the order in which they were granted.</param>
public sealed record AuthRole(string Name, ImmutableArray<RangePermission> Permissions)
{
    const byte Format = 1;

    /// <summary>The approximate memory usage, in bytes.</summary>
    public long Bytes =>
        100 + 2L * Name.Length + Permissions.Sum(each => 200L + each.Key.Length + each.RangeEnd.Length);

    /// <summary>Converts the role to the message that etcd stores in its backend.</summary>
    public Protocol.Authpb.Role ToMessage() =>
        new()
        {
            Name = ByteString.CopyFromUtf8(Name),
            KeyPermission = { Permissions.Select(permission => permission.ToMessage()) },
        };

    public static AuthRole FromMessage(Protocol.Authpb.Role message) =>
        new(
            message.Name.ToStringUtf8(),
            [.. message.KeyPermission.Select(each => new RangePermission(each.PermType, each.Key, each.RangeEnd))]
        );

    internal byte[] Encode() => [Format, .. ToMessage().ToByteArray()];

    internal static AuthRole Decode(byte[] row)
    {
        if (row.Length == 0 || row[0] != Format)
            throw new StateFormatException(row.Length == 0 ? (byte)0 : row[0], Format);
        return FromMessage(Protocol.Authpb.Role.Parser.ParseFrom(row.AsSpan(1)));
    }
}
