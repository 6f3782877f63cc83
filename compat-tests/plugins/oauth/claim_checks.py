"""Filters for oauth.custom.claim.check, sorted by what the real library makes of CLAIMS."""

CLAIMS = {
    "org": "org-001", "level": 9, "ratio": 1.5, "digits": "42", "admin": False, "nothing": None, "blank": "", "none": [],
    "aud": ["kafka", "web"], "ids": [1, 2], "big": 9007199254740993, "city": "Z\u00fcrich", "https://x.example/team": "it's",
    "roles": {"client-roles": {"kafka": ["kafka-user"]}}, "domains": ["CORP\\admins", "'quoted'"],
    "grants": [{"app": "kafka", "role": "read"}, {"app": "web", "role": "write"}],
}

PASSING = [
    "@.org == 'org-001'", '@.org=="org-001"', "@.org != 'other'", "@.missing != 'other'", "@.missing == null", "@.nothing == null",
    "@.admin == false", "@.level == 9.0", "@.level == '9'", "@.digits == 42", "@.level === 9", "@.level !== '9'", "@.ratio == 1.5",
    "@.level > 7", "@.level>=9", "-1 < @.level", "@.ratio <= @.level", "@.org > 'org'", "@.big != 9007199254740992",
    "@.org", "@.admin", "@.nothing", "@.blank", "!@.missing", "!@.org.deeper", "@.grants[0].app",
    "'kafka' in @.aud", "'kafka' IN @.aud", "'other' nin @.aud", "@.level in [1, 9]", "@.org in ['a','org-001']", "'2' in @.ids",
    "@.missing nin [1]", "@.org nin []", "'x' nin @.roles", "'kafka-user' in @.roles.client-roles.kafka",
    "'kafka-user' in @.['roles'].['client-roles']['kafka']", "@['https://x.example/team'] == 'it\\'s'",
    "@.aud anyof ['web', 'x']", "@.aud noneof [null, 'x']", "@.aud subsetof ['web', 'kafka', 'x']", "@.none subsetof []",
    "@.aud contains 'web'", "@.org contains '-00'", "@.aud size 2", "@.city size 6", "@.city == 'Z\\u00fcrich'",
    "@.none empty true", "@.org empty false", "@.aud.length() == 2", "@.roles.length() == 1", "@.aud == ['kafka', 'web']",
    "@.org =~ /org-\\d+/", "@.org =~ /ORG-.*/i", "@.aud =~ /w.b/", "@.level =~ /[0-9]/", "@.ratio =~ /1\\.5/", "@.missing =~ /.*/",
    "@.iss =~ /https:\\/\\/issuer.+/", "@.aud[0] == 'kafka'", "@.aud[-1] == 'web'", "@.aud[5] == null", "'write' in @.grants[*].role",
    "'x' nin @.missing[*].role", "'read' in @.grants[?(@.app == 'kafka')].role", "@.grants[?(@.app == 'web')] empty false",
    "@.aud[?(@ =~ /k.*/)] size 1", "@.roles.*.kafka[*] contains 'kafka-user'", "'CORPadmins' in @.domains", "'quoted' in @.domains",
    "@.level > 7 || @.missing && @.absent", "!(@.level < 7)", "@.org || 'x' in @.missing", "!(@.missing && 'x' in @.missing)",
]

FAILING = [
    "@.org == 'ORG-001'", "@.missing == 'x'", "@.missing != null", "@.admin == 'false'", "@.admin == 0", "@.level === '9'",
    "@.digits == 42.0", "@.digits > 7", "@.missing < 7", "@.level < 9", "@.missing", "!@.org", "!@.nothing", "!@.admin",
    "@.grants[5].app", "'other' in @.aud", "'kafka' nin @.aud", "'org-001' in @.org", "'x' nin @.org", "'x' in @.missing",
    "'x' nin @.missing", "!('x' in @.missing)", "'x' in @.missing || @.org", "'x' nin @.grants", "@.aud == 'kafka'",
    "@.aud == ['web', 'kafka']", "@.org anyof ['org-001']", "@.missing noneof ['x']", "!(@.missing anyof ['x'])",
    "@.roles noneof ['x']", "@.aud noneof ['web']", "@.aud subsetof ['web']", "@.aud contains 'we'", "@.missing contains 'x'",
    "@.aud size 1", "@.missing empty true", "@.roles empty false", "!(@.org empty 1)", "@.org.length() == 7", "@.missing.length() == 0",
    "@.org =~ /org/", "@.org =~ /ORG-.*/", "@.missing =~ /.+/", "'write' in @.grants[?(@.app == 'kafka')].role",
    "@.grants[?(@.app == 'x')] empty false", "@.org[?(@.app)] empty true", "'CORP\\\\admins' in @.domains",
    "(@.level > 7 || @.missing) && @.absent",
]

# One listener has them all.  The claim `check` chooses one.
COMBINED = " || ".join(f"(@.check == {number} && ({text}))" for number, text in enumerate(PASSING + FAILING))
