using System.CommandLine;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Client;

namespace Store.Cli.Keys;

/// <summary>An invocation of a history command, with the keys that it selects.</summary>
public sealed record HistoryInvocation(ParseResult Parsed, MemberConnection Connection, KeySelection Keys)
    : Invocation(Parsed, Connection);
