namespace Operator.Api.Schema;

/// <summary>Requires a string that matches <see cref="Patterns.Timestamp"/> to also be a valid date.</summary>
public sealed class TimestampAttribute : RulesAttribute
{
    public override IEnumerable<CelRule> Rules =>
        [
            new CelRule(
                $"!self.matches('{Patterns.Timestamp}') || timestamp(self) >= timestamp('1970-01-01T00:00:00Z')",
                "must be a valid date and time, such as 2026-11-27T20:34:00Z"
            ),
        ];
}

/// <summary>
/// Requires an IANA time zone. Evaluation of the rule fails if the API server does not recognize the zone.
/// </summary>
public sealed class TimeZoneAttribute : RulesAttribute
{
    public override IEnumerable<CelRule> Rules =>
        [
            new CelRule(
                "timestamp('2000-01-01T00:00:00Z').getHours(self) >= 0",
                "must be an IANA time zone, such as Europe/Lisbon or UTC"
            ),
        ];
}

/// <summary>
/// Validates the structure and value ranges of a cron expression. CEL has no cron parser, so <see cref="CronSchedule"/>
/// reports the remaining errors, such as February 30.
/// </summary>
public sealed class CronAttribute : RulesAttribute
{
    const string Macros = "hourly|daily|midnight|weekly|monthly|yearly|annually";

    static readonly (string Range, string OutOfRange)[] Fields =
    [
        ("minute must be 0 to 59", "[6-9][0-9]"),
        ("hour must be 0 to 23", "2[4-9]|[3-9][0-9]"),
        ("day of month must be 1 to 31", "0+|3[2-9]|[4-9][0-9]"),
        ("month must be 1 to 12", "0+|1[3-9]|[2-9][0-9]"),
        ("day of week must be 0 to 7", "[89]|[1-9][0-9]"),
    ];

    public override IEnumerable<CelRule> Rules =>
        [
            new CelRule(
                $"self.matches('(?i)^ *(([^ @]+ +){{4}}[^ @]+|@({Macros})) *$')",
                "must be a cron expression with five fields (no seconds), such as '0 2 * * *', or be a macro such as"
                    + " @daily"
            ),
            .. Fields.Select(
                (part, index) =>
                    new CelRule(
                        $"!self.matches('^ *([^ ]+ +){{{index}}}([^ ]*[-,])?"
                            + $"({part.OutOfRange}|[1-9][0-9]{{2,}})([^0-9]|$)')",
                        $"the {part.Range}"
                    )
            ),
        ];
}
