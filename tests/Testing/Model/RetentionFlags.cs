namespace Testing.Model;

/// <summary>The retention flags of <c>store agent</c>. A flag that is not specified is <c>null</c>.</summary>
public sealed record RetentionFlags(int? PitrDays, int? Hourly, int? Daily, int? Weekly, int? Minimum)
{
    static readonly string[] Names =
    [
        "--pitr-retention-days",
        "--keep-hourly",
        "--keep-daily",
        "--keep-weekly",
        "--keep-min",
    ];

    /// <summary>The values if each flag has the documented default, whatever the others are.</summary>
    public RetentionValues Independent => new(PitrDays ?? 6, Hourly ?? 24, Daily ?? 7, Weekly ?? 5, Minimum ?? 2);

    /// <summary>The values in version 0.1.0, where --keep-hourly changes the default of the recovery window.</summary>
    public RetentionValues Released => Independent with { PitrDays = PitrDays ?? (Hourly is null ? 6 : 0) };

    public IEnumerable<string> Arguments =>
        from flag in Names.Zip([PitrDays, Hourly, Daily, Weekly, Minimum])
        where flag.Second is not null
        select $"{flag.First}={flag.Second}";

    public static RetentionFlags Choose(Random random)
    {
        return new(Flag(0, 10), Flag(0, 40), Flag(0, 12), Flag(0, 4), Flag(1, 6));

        int? Flag(int least, int most) => random.Next(2) == 0 ? null : random.Next(least, most + 1);
    }

    public static RetentionFlags Parse(IEnumerable<string> arguments)
    {
        var values = Array.ConvertAll(Names, name =>
            arguments.Select(argument => argument.Split('=')).SingleOrDefault(flag => flag[0] == name) is [_, var value]
                ? int.Parse(value, System.Globalization.CultureInfo.InvariantCulture)
                : default(int?)
        );
        return new(values[0], values[1], values[2], values[3], values[4]);
    }
}

public sealed record RetentionValues(int PitrDays, int Hourly, int Daily, int Weekly, int Minimum);
