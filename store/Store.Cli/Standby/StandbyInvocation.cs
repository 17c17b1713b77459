using System.CommandLine;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Links;

namespace Store.Cli.Standby;

/// <summary>An invocation of a <c>store standby</c> command.</summary>
sealed record StandbyInvocation(ParseResult Parsed, MemberConnection Connection) : Invocation(Parsed, Connection)
{
    public LinkClient Link => field ??= new(this, tenant: "");
}
