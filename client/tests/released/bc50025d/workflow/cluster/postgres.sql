--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: check_epoch(bigint); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.check_epoch(own bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
    perform from fence where epoch = own for share;
    if not found then
        raise exception 'epoch % has ended: another coordinator is the leader', own;
    end if;
end $$;


--
-- Name: instr(text, text); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.instr(text, text) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $_$select strpos($1, $2)$_$;


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: account; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.account (
    key bytea NOT NULL,
    body bytea NOT NULL
);


--
-- Name: act; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.act (
    number bigint NOT NULL,
    at bigint NOT NULL,
    by bytea NOT NULL,
    what text NOT NULL,
    scientist bytea
);


--
-- Name: called; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.called (
    unit bigint NOT NULL,
    host bigint NOT NULL
);


--
-- Name: claim; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.claim (
    singleton bigint NOT NULL,
    lineage text NOT NULL,
    token text NOT NULL
);


--
-- Name: computer; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.computer (
    host bigint NOT NULL,
    name text NOT NULL,
    is_listed bigint NOT NULL
);


--
-- Name: dispute; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.dispute (
    unit bigint NOT NULL,
    due_at bigint,
    body bytea NOT NULL
);


--
-- Name: evidence; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.evidence (
    host bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: fence; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.fence (
    epoch bigint NOT NULL
);


--
-- Name: grid; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.grid (
    singleton bigint DEFAULT 1 NOT NULL,
    key bytea NOT NULL,
    bucket text,
    is_paused bigint DEFAULT 0 NOT NULL,
    CONSTRAINT grid_singleton_check CHECK ((singleton = 1))
);


--
-- Name: helped; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.helped (
    volunteer bigint NOT NULL,
    job bigint NOT NULL,
    credit bigint NOT NULL,
    results bigint NOT NULL
);


--
-- Name: host; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.host (
    id bigint NOT NULL,
    key bytea NOT NULL,
    next_deadline_at bigint,
    volunteer bigint NOT NULL,
    compared bigint NOT NULL,
    seen_at bigint NOT NULL,
    body bytea NOT NULL,
    block bytea,
    forgotten bigint NOT NULL
);


--
-- Name: invite; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.invite (
    token bytea NOT NULL,
    body bytea NOT NULL,
    volunteer text
);


--
-- Name: job; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.job (
    id bigint NOT NULL,
    manifest bytea NOT NULL,
    submitter bytea NOT NULL,
    state bigint NOT NULL,
    body bytea NOT NULL,
    stored_bytes bigint NOT NULL,
    unindexed bytea
);


--
-- Name: leader; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leader (
    epoch bigint NOT NULL,
    address text NOT NULL,
    expires_at timestamp with time zone NOT NULL
);


--
-- Name: ledger; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.ledger (
    seq bigint NOT NULL,
    unit bigint NOT NULL,
    number bigint NOT NULL,
    host bigint NOT NULL,
    volunteer bigint NOT NULL,
    kind bigint NOT NULL,
    amount bigint NOT NULL,
    at bigint NOT NULL,
    chain bytea NOT NULL
);


--
-- Name: links; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.links (
    job bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: manyhands_format; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.manyhands_format (
    step bigint NOT NULL
);


--
-- Name: merged; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.merged (
    volunteer bigint NOT NULL,
    owner bigint NOT NULL
);


--
-- Name: object; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.object (
    name text NOT NULL COLLATE pg_catalog."C",
    digest bytea NOT NULL,
    bytes bigint NOT NULL,
    state bigint NOT NULL,
    unused_since bigint
);


--
-- Name: paper; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.paper (
    job bigint NOT NULL,
    title text NOT NULL,
    address text NOT NULL,
    at bigint NOT NULL
);


--
-- Name: part; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.part (
    job bigint NOT NULL,
    host bigint NOT NULL,
    believed bigint NOT NULL,
    sampled bigint NOT NULL,
    audited bigint NOT NULL
);


--
-- Name: profile; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.profile (
    volunteer bigint NOT NULL,
    name text NOT NULL,
    team text NOT NULL
);


--
-- Name: published; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.published (
    job bigint NOT NULL
);


--
-- Name: remote; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.remote (
    host bigint NOT NULL,
    state text NOT NULL,
    detail text NOT NULL,
    can_resume bigint NOT NULL,
    command bigint NOT NULL,
    until bigint NOT NULL
);


--
-- Name: result; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.result (
    key bytea NOT NULL,
    unit bigint NOT NULL,
    inputs bytea
);


--
-- Name: secret; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.secret (
    manifest bytea NOT NULL,
    sealed bytea NOT NULL,
    kept_at bigint NOT NULL
);


--
-- Name: session; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.session (
    digest bytea NOT NULL,
    key bytea NOT NULL,
    kind bigint NOT NULL,
    serial bigint NOT NULL,
    until bigint NOT NULL
);


--
-- Name: showcase; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.showcase (
    job bigint NOT NULL,
    title text NOT NULL,
    summary text NOT NULL,
    link text NOT NULL,
    picture bytea NOT NULL
);


--
-- Name: summed; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.summed (
    rows bigint NOT NULL
);


--
-- Name: unit; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.unit (
    id bigint NOT NULL,
    state bigint NOT NULL,
    ready_at bigint,
    turn_host bigint,
    draw_at bigint,
    body bytea NOT NULL
);


--
-- Name: update_queue; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.update_queue (
    id bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: volunteer; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.volunteer (
    id bigint NOT NULL,
    name text,
    joined_at bigint NOT NULL,
    merged_into bigint,
    link bytea,
    link_expires_at bigint,
    recovery bytea
);


--
-- Name: vouched; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.vouched (
    host bigint NOT NULL,
    unit bigint NOT NULL
);


--
-- Name: voucher; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.voucher (
    job bigint NOT NULL,
    host bigint NOT NULL,
    volunteer bigint NOT NULL,
    replicas bigint NOT NULL,
    credit bigint NOT NULL
)
WITH (fillfactor='70');


--
-- Name: work; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.work (
    period bigint NOT NULL,
    volunteer bigint NOT NULL,
    credit bigint NOT NULL,
    results bigint NOT NULL
);


--
-- Data for Name: account; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.account (key, body) FROM stdin;
\\x147bfa2eec2e24a4d30f37dba1aa293e3d3991ff6153aaf558edd4d9fda16627	\\x0a0863723537756c786d10f1c2d5ffad341801
\\xbc1c721af3a91f890e1d54f0f14e86f9f3d4a7f3a29dfcff2cfce7d0dd452261	\\x0a086f70657261746f7210cbc2d5ffad341801
\.


--
-- Data for Name: act; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.act (number, at, by, what, scientist) FROM stdin;
1	1799053730134	\\xbc1c721af3a91f890e1d54f0f14e86f9f3d4a7f3a29dfcff2cfce7d0dd452261	created invite a3b857ff for a scientist, valid for 1 use	\N
2	1799053730183	\\xbc1c721af3a91f890e1d54f0f14e86f9f3d4a7f3a29dfcff2cfce7d0dd452261	created invite e2d92fb4 for a worker, valid for 1 use	\N
\.


--
-- Data for Name: called; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.called (unit, host) FROM stdin;
\.


--
-- Data for Name: claim; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.claim (singleton, lineage, token) FROM stdin;
1	7726876785379985647/16642	c53fe679a3c9116313db7b0b80b27ccb
\.


--
-- Data for Name: computer; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.computer (host, name, is_listed) FROM stdin;
\.


--
-- Data for Name: dispute; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispute (unit, due_at, body) FROM stdin;
\.


--
-- Data for Name: evidence; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.evidence (host, body) FROM stdin;
\.


--
-- Data for Name: fence; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.fence (epoch) FROM stdin;
0
\.


--
-- Data for Name: grid; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.grid (singleton, key, bucket, is_paused) FROM stdin;
1	\\xbc1c721af3a91f890e1d54f0f14e86f9f3d4a7f3a29dfcff2cfce7d0dd452261	s3://science/grid	0
\.


--
-- Data for Name: helped; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.helped (volunteer, job, credit, results) FROM stdin;
\.


--
-- Data for Name: host; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.host (id, key, next_deadline_at, volunteer, compared, seen_at, body, block, forgotten) FROM stdin;
1	\\xa4c6d9e21ae45c3ebd674ec263c1389555d13e0771eefe3e639fe83e3720563f	1799054337238	1	0	1799053737238	\\x080112036164611a3108011080808080011a05020304050622067838365f36342a056c696e7578320f6d616e7968616e647320302e332e3038012a040100000030f1a5033a120801100120d6c9faffad3428968288a0b03440b0c3d5ffad344896fad5ffad347200	\N	0
\.


--
-- Data for Name: invite; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.invite (token, body, volunteer) FROM stdin;
\\xa3b857ff771f897193e756bcdb23066c8347253330779781b67d71c3547567bb	\\x080120d4ca87a0b034	\N
\\xe2d92fb4c98e35be35e7cad6464c7e186058986b749ddcc1460e00611e0a6540	\\x12036164612084cb87a0b034	ada
\\xf248f31ef4d12a062defa8f9f9df1936c726be86cd8fa70cd4146de1ed267e60	\\x080120ffffffffffffffffff01	\N
\.


--
-- Data for Name: job; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.job (id, manifest, submitter, state, body, stored_bytes, unindexed) FROM stdin;
1	\\x7354d193ae72389cc9d0ccd19f290e65a67a16b6243f6e7d1502bc558dac7a3d	\\x147bfa2eec2e24a4d30f37dba1aa293e3d3991ff6153aaf558edd4d9fda16627	0	\\x0a400a05756af88e87f2b4c83570e492f8f99a126d455b60ac4e2ebac85cc9628b5e501713220cb91142db7772d62924fc8ab7825fbb4594b46122d83f8f39f17002121077616c6b2f67656e65726174696f6e73180220012880804030053a1c08011008188088b2a00220c0cf242880b8992930808080203880800442060001000100004a05020100000050f3c3d5ffad3492010102da0116080110012201023201033a067374646f757440026001e00101f2012a0a2054e6cf417e04172b58ddf0512ee05e67665dd0b9bb2b70356d6aadb19187ca941001188080402001	1294	\\x54e6cf417e04172b58ddf0512ee05e67665dd0b9bb2b70356d6aadb19187ca94
2	\\x508d125c2e4e1fdccc1f3a75fcb49167d96ed98db9184fb274b64df2c9577cb5	\\x147bfa2eec2e24a4d30f37dba1aa293e3d3991ff6153aaf558edd4d9fda16627	0	\\x0a4033ac797c051157f58f7ae3244e15d8ee75411baaf5d7a6fbfcc9446862ff7658bf296ea24b513b78b46130d87cf07c8cf3c7da24ceba01657e19da582809180e120977616c6b2f6c617374180120012880804030053a1c08011008188088b2a00220c0cf242880b8992930808080203880800442060100000000004a05000000000050f6c3d5ffad34da010a08011a01013201036001e00101f201280a2045284ea03c18e388230acadba682a49ba1964b4abc5ee2fc89570b18abb9630f100118808040	863	\N
3	\\xc976df6d970b846500b150ed8f7236324be540e43d36cad84ebc71014d5c6c0d	\\x147bfa2eec2e24a4d30f37dba1aa293e3d3991ff6153aaf558edd4d9fda16627	3	\\x0a4033ac797c051157f58f7ae3244e15d8ee75411baaf5d7a6fbfcc9446862ff7658bf296ea24b513b78b46130d87cf07c8cf3c7da24ceba01657e19da582809180e120477616c6b20012880804030053a1c08011008188088b2a00220c0cf242880b8992930808080203880800442060000000000004a05000000000050fac3d5ffad3458fac3d5ffad34da01062a0201025801e00101820220508d125c2e4e1fdccc1f3a75fcb49167d96ed98db9184fb274b64df2c9577cb5	0	\N
\.


--
-- Data for Name: leader; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leader (epoch, address, expires_at) FROM stdin;
0		-infinity
\.


--
-- Data for Name: ledger; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.ledger (seq, unit, number, host, volunteer, kind, amount, at, chain) FROM stdin;
1	4294967296	0	1	1	0	54001	1799053737236	\\x677f698de85ba7298ce2331e0bae810a36dac9437f864670db8bf74cd1cf157a
\.


--
-- Data for Name: links; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.links (job, body) FROM stdin;
1	\\x0a0102123d0a067374646f75741a330a310a2f0a0973746172742e747874122007d4aeb77798e9208b2131da4ef0aeac15022b421bac6af1305d311d13263ea318081a0101
2	\\x12360a067374646f7574222c0a207354d193ae72389cc9d0ccd19f290e65a67a16b6243f6e7d1502bc558dac7a3d1a080a061204080110021a0101
\.


--
-- Data for Name: manyhands_format; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.manyhands_format (step) FROM stdin;
1
2
3
4
5
\.


--
-- Data for Name: merged; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.merged (volunteer, owner) FROM stdin;
\.


--
-- Data for Name: object; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.object (name, digest, bytes, state, unused_since) FROM stdin;
blobs/07d4aeb77798e9208b2131da4ef0aeac15022b421bac6af1305d311d13263ea3.f7965bca4693a7b40bc8dec36eb81eb8	\\x07d4aeb77798e9208b2131da4ef0aeac15022b421bac6af1305d311d13263ea3	8	1	\N
blobs/508d125c2e4e1fdccc1f3a75fcb49167d96ed98db9184fb274b64df2c9577cb5.5b59c8f058bd1432e381b2793e58cb71	\\x508d125c2e4e1fdccc1f3a75fcb49167d96ed98db9184fb274b64df2c9577cb5	146	1	\N
blobs/7354d193ae72389cc9d0ccd19f290e65a67a16b6243f6e7d1502bc558dac7a3d.6c304574859242ee32ed20f0b10ff393	\\x7354d193ae72389cc9d0ccd19f290e65a67a16b6243f6e7d1502bc558dac7a3d	182	1	\N
blobs/fa59a61328b5e72c822dbc7dec6f5ae2d3d57bb8668fa20e192abfb7a9bd0598.06d44d1b33d60b0dcfbd307bb52e49a6	\\xfa59a61328b5e72c822dbc7dec6f5ae2d3d57bb8668fa20e192abfb7a9bd0598	1096	1	\N
blobs/4e53ed35592da3cfa01a8cfe362743b96ef871cd06485467394cc326c3ea8c9e.2b2e66fc38a70130944e77bc691e2e80	\\x4e53ed35592da3cfa01a8cfe362743b96ef871cd06485467394cc326c3ea8c9e	717	1	\N
\.


--
-- Data for Name: paper; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.paper (job, title, address, at) FROM stdin;
\.


--
-- Data for Name: part; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.part (job, host, believed, sampled, audited) FROM stdin;
\.


--
-- Data for Name: profile; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.profile (volunteer, name, team) FROM stdin;
\.


--
-- Data for Name: published; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.published (job) FROM stdin;
\.


--
-- Data for Name: remote; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.remote (host, state, detail, can_resume, command, until) FROM stdin;
\.


--
-- Data for Name: result; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.result (key, unit, inputs) FROM stdin;
\.


--
-- Data for Name: secret; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.secret (manifest, sealed, kept_at) FROM stdin;
\.


--
-- Data for Name: session; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.session (digest, key, kind, serial, until) FROM stdin;
\.


--
-- Data for Name: showcase; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.showcase (job, title, summary, link, picture) FROM stdin;
\.


--
-- Data for Name: summed; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.summed (rows) FROM stdin;
0
\.


--
-- Data for Name: unit; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.unit (id, state, ready_at, turn_host, draw_at, body) FROM stdin;
4294967296	2	\N	\N	\N	\\x12c8010801100128f6c4d5ffad3442740a360a067374646f7574122080858c1cf1d918e6b886b66da66fa2a8be4039e9a06903a0284a3807549e1f5b180822083112ad0c0e246a1b1220d5e59bbdb137f51d33b8fcb157a59038ff7128f3c79b31eca19f384e75c1f9b81a1608f43410fd341880800820f58aa195c90128a506380120016801a201420a40bb9f66e78f745e2fec2ade1791cc1bfdda91adcbd2305ee9832b90107dd0a97ede6b5a683a4a822884d9e473bf76341a83800c665f0c0b9ae1484b19cedc0b0a5a220a20389703fbc803bb5f7df3f3e10d8422f5e38da3f9575b262faa7c434ce815ce7a
4294967297	0	\N	\N	\N	\\x120d080110012896fad5ffad3468005a220a20d857b15e7d285aa5aff036a2f903105edfefd82f26fbda33e8936db2d2724525
\.


--
-- Data for Name: update_queue; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.update_queue (id, body) FROM stdin;
\.


--
-- Data for Name: volunteer; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.volunteer (id, name, joined_at, merged_into, link, link_expires_at, recovery) FROM stdin;
1	ada	1799053730224	\N	\N	\N	\N
\.


--
-- Data for Name: vouched; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.vouched (host, unit) FROM stdin;
1	4294967296
\.


--
-- Data for Name: voucher; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.voucher (job, host, volunteer, replicas, credit) FROM stdin;
1	1	1	1	54001
\.


--
-- Data for Name: work; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.work (period, volunteer, credit, results) FROM stdin;
\.


--
-- Name: account account_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.account
    ADD CONSTRAINT account_pkey PRIMARY KEY (key);


--
-- Name: act act_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.act
    ADD CONSTRAINT act_pkey PRIMARY KEY (number);


--
-- Name: called called_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.called
    ADD CONSTRAINT called_pkey PRIMARY KEY (unit, host);


--
-- Name: claim claim_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.claim
    ADD CONSTRAINT claim_pkey PRIMARY KEY (singleton);


--
-- Name: computer computer_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.computer
    ADD CONSTRAINT computer_pkey PRIMARY KEY (host);


--
-- Name: dispute dispute_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.dispute
    ADD CONSTRAINT dispute_pkey PRIMARY KEY (unit);


--
-- Name: evidence evidence_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.evidence
    ADD CONSTRAINT evidence_pkey PRIMARY KEY (host);


--
-- Name: fence fence_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.fence
    ADD CONSTRAINT fence_pkey PRIMARY KEY (epoch);


--
-- Name: grid grid_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.grid
    ADD CONSTRAINT grid_pkey PRIMARY KEY (singleton);


--
-- Name: helped helped_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.helped
    ADD CONSTRAINT helped_pkey PRIMARY KEY (volunteer, job);


--
-- Name: host host_key_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.host
    ADD CONSTRAINT host_key_key UNIQUE (key) DEFERRABLE INITIALLY DEFERRED;


--
-- Name: host host_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.host
    ADD CONSTRAINT host_pkey PRIMARY KEY (id);


--
-- Name: invite invite_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.invite
    ADD CONSTRAINT invite_pkey PRIMARY KEY (token);


--
-- Name: job job_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.job
    ADD CONSTRAINT job_pkey PRIMARY KEY (id);


--
-- Name: leader leader_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leader
    ADD CONSTRAINT leader_pkey PRIMARY KEY (epoch);


--
-- Name: ledger ledger_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.ledger
    ADD CONSTRAINT ledger_pkey PRIMARY KEY (seq);


--
-- Name: links links_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.links
    ADD CONSTRAINT links_pkey PRIMARY KEY (job);


--
-- Name: manyhands_format manyhands_format_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.manyhands_format
    ADD CONSTRAINT manyhands_format_pkey PRIMARY KEY (step);


--
-- Name: merged merged_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.merged
    ADD CONSTRAINT merged_pkey PRIMARY KEY (volunteer);


--
-- Name: object object_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.object
    ADD CONSTRAINT object_pkey PRIMARY KEY (name);


--
-- Name: paper paper_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.paper
    ADD CONSTRAINT paper_pkey PRIMARY KEY (job);


--
-- Name: part part_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.part
    ADD CONSTRAINT part_pkey PRIMARY KEY (job, host);


--
-- Name: profile profile_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.profile
    ADD CONSTRAINT profile_pkey PRIMARY KEY (volunteer);


--
-- Name: published published_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.published
    ADD CONSTRAINT published_pkey PRIMARY KEY (job);


--
-- Name: remote remote_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.remote
    ADD CONSTRAINT remote_pkey PRIMARY KEY (host);


--
-- Name: result result_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.result
    ADD CONSTRAINT result_pkey PRIMARY KEY (key, unit);


--
-- Name: secret secret_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.secret
    ADD CONSTRAINT secret_pkey PRIMARY KEY (manifest);


--
-- Name: session session_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.session
    ADD CONSTRAINT session_pkey PRIMARY KEY (digest);


--
-- Name: showcase showcase_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.showcase
    ADD CONSTRAINT showcase_pkey PRIMARY KEY (job);


--
-- Name: summed summed_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.summed
    ADD CONSTRAINT summed_pkey PRIMARY KEY (rows);


--
-- Name: unit unit_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.unit
    ADD CONSTRAINT unit_pkey PRIMARY KEY (id);


--
-- Name: update_queue update_queue_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.update_queue
    ADD CONSTRAINT update_queue_pkey PRIMARY KEY (id);


--
-- Name: volunteer volunteer_name_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.volunteer
    ADD CONSTRAINT volunteer_name_key UNIQUE (name) DEFERRABLE INITIALLY DEFERRED;


--
-- Name: volunteer volunteer_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.volunteer
    ADD CONSTRAINT volunteer_pkey PRIMARY KEY (id);


--
-- Name: vouched vouched_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.vouched
    ADD CONSTRAINT vouched_pkey PRIMARY KEY (host, unit);


--
-- Name: voucher voucher_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.voucher
    ADD CONSTRAINT voucher_pkey PRIMARY KEY (job, host);


--
-- Name: work work_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.work
    ADD CONSTRAINT work_pkey PRIMARY KEY (period, volunteer);


--
-- Name: called_host; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX called_host ON public.called USING btree (host, unit);


--
-- Name: dispute_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX dispute_due ON public.dispute USING btree (due_at, unit) WHERE (due_at IS NOT NULL);


--
-- Name: host_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX host_due ON public.host USING btree (next_deadline_at, id) WHERE (next_deadline_at IS NOT NULL);


--
-- Name: host_standing; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX host_standing ON public.host USING btree (compared) WHERE (compared > 0);


--
-- Name: host_volunteer; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX host_volunteer ON public.host USING btree (volunteer, id) WHERE (forgotten = 0);


--
-- Name: invite_volunteer; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX invite_volunteer ON public.invite USING btree (volunteer) WHERE (volunteer IS NOT NULL);


--
-- Name: job_by_manifest; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_by_manifest ON public.job USING btree (manifest, id);


--
-- Name: job_by_state; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_by_state ON public.job USING btree (state, id);


--
-- Name: job_by_submitter; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_by_submitter ON public.job USING btree (submitter, id);


--
-- Name: job_unindexed; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_unindexed ON public.job USING btree (unindexed, id) WHERE (unindexed IS NOT NULL);


--
-- Name: object_live; Type: INDEX; Schema: public; Owner: -
--

CREATE UNIQUE INDEX object_live ON public.object USING btree (digest) WHERE (state = 1);


--
-- Name: profile_by_team; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX profile_by_team ON public.profile USING btree (lower(team));


--
-- Name: session_by_end; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX session_by_end ON public.session USING btree (until);


--
-- Name: session_by_key; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX session_by_key ON public.session USING btree (key, serial);


--
-- Name: unit_live; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX unit_live ON public.unit USING btree (id) WHERE ((state = ANY (ARRAY[(1)::bigint, (6)::bigint])) OR (ready_at IS NOT NULL) OR (turn_host IS NOT NULL) OR (draw_at IS NOT NULL));


--
-- Name: volunteer_by_link; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX volunteer_by_link ON public.volunteer USING btree (link) WHERE (link IS NOT NULL);


--
-- Name: volunteer_by_recovery; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX volunteer_by_recovery ON public.volunteer USING btree (recovery) WHERE (recovery IS NOT NULL);


--
-- Name: volunteer_merged; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX volunteer_merged ON public.volunteer USING btree (id) WHERE (merged_into IS NOT NULL);


--
-- PostgreSQL database dump complete
--


