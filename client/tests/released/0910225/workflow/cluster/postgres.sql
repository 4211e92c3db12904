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
    stored_bytes bigint NOT NULL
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
    step bigint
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
    joined_at bigint NOT NULL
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
\\x77b8eadbda535e02fb6539d4a51fb1dbf99e738f0840a56c60b6f0784f7d6326	\\x0a086f36346f7677363210f388c8bdab341801
\\x972b38b0ed4a488846bf0db65e0fb7b19d8bcaedaed011f3346d3fbba3beee3e	\\x0a086f70657261746f7210dc88c8bdab341801
\.


--
-- Data for Name: act; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.act (number, at, by, what, scientist) FROM stdin;
1	1798378226790	\\x972b38b0ed4a488846bf0db65e0fb7b19d8bcaedaed011f3346d3fbba3beee3e	made invite b03d8a4f for a scientist, to be used once	\N
2	1798378226819	\\x972b38b0ed4a488846bf0db65e0fb7b19d8bcaedaed011f3346d3fbba3beee3e	made invite 648c5ca2 for a worker, to be used once	\N
\.


--
-- Data for Name: called; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.called (unit, host) FROM stdin;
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
1	\\x972b38b0ed4a488846bf0db65e0fb7b19d8bcaedaed011f3346d3fbba3beee3e	s3://science/grid	0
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
1	\\x49fc1eed126c9148a37ab021c3c1d6577baf0193f2287bb0229a13b8172d5ea2	1798378840950	1	0	1798378240950	\\x080112036164611a3008011080808080011a040203040522067838365f36342a056c696e7578320f6d616e7968616e647320302e322e3038012a040100000030f1a5033a120801100120f6c6edbdab3428b6fffaddad3440a889c8bdab3448b6f7c8bdab347200	\N	0
\.


--
-- Data for Name: invite; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.invite (token, body, volunteer) FROM stdin;
\\x648c5ca287049a396b991c806aaa44ab1f95093f497bd1ace65ffbe5189780f1	\\x1203616461208191faddad34	ada
\\x8e5b1bcba3ac80f4d5842fbe00931e76a31fb1d36d3753481e7e23cbd241e4ec	\\x080120ffffffffffffffffff01	\N
\\xb03d8a4f06adf6517ec53d0f83f4c5329d5e4d9f0e2e01a26bb7d5d2ab2f870b	\\x080120e390faddad34	\N
\.


--
-- Data for Name: job; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.job (id, manifest, submitter, state, body, stored_bytes) FROM stdin;
1	\\x7354d193ae72389cc9d0ccd19f290e65a67a16b6243f6e7d1502bc558dac7a3d	\\x77b8eadbda535e02fb6539d4a51fb1dbf99e738f0840a56c60b6f0784f7d6326	0	\\x0a4062e710762c5bfad7966bb7acdbf27d1b1a9a2c65ad22f03a02eb20001c93aa5062ab4fd1fad3d7a53f7832e78c73fe8faccf1e4477bae0d207050bd034fa5f00121077616c6b2f67656e65726174696f6e73180220012880804030053a1c08011008188088b2a00220c0cf242880b8992930808080203880800442060001000100004a05020100000050c689c8bdab3492010102da0114080110012201023201023a067374646f75744002e00101	1294
2	\\x508d125c2e4e1fdccc1f3a75fcb49167d96ed98db9184fb274b64df2c9577cb5	\\x77b8eadbda535e02fb6539d4a51fb1dbf99e738f0840a56c60b6f0784f7d6326	0	\\x0a400d088cf8cd2492a2b303f8c4c3c78ad585365bba8fa79810e98c2f020b56542f663286f28409e01e72d4dd3fd7e67a2fcaed227b867a6121af440c558ca1ad0f120977616c6b2f6c617374180120012880804030053a1c08011008188088b2a00220c0cf242880b8992930808080203880800442060100000000004a05000000000050cc89c8bdab34da010a08011a01012a01015801e00101	863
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
1	4294967296	0	1	1	0	54001	1798378240947	\\xdb811a843b7cfe263a85c14abbb5e64f82134a65c0955eb193e4dfda1f280745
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
\.


--
-- Data for Name: object; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.object (name, digest, bytes, state, unused_since) FROM stdin;
blobs/fa59a61328b5e72c822dbc7dec6f5ae2d3d57bb8668fa20e192abfb7a9bd0598.fca4b80acfeee2f5dff59bd324b9bf06	\\xfa59a61328b5e72c822dbc7dec6f5ae2d3d57bb8668fa20e192abfb7a9bd0598	1096	1	\N
blobs/4e53ed35592da3cfa01a8cfe362743b96ef871cd06485467394cc326c3ea8c9e.b1f60a23bd4134b1ee6c5607cf7cacb9	\\x4e53ed35592da3cfa01a8cfe362743b96ef871cd06485467394cc326c3ea8c9e	717	1	\N
blobs/7354d193ae72389cc9d0ccd19f290e65a67a16b6243f6e7d1502bc558dac7a3d.953c8e0f038b785e42a2cbac8c6f4f8c	\\x7354d193ae72389cc9d0ccd19f290e65a67a16b6243f6e7d1502bc558dac7a3d	182	1	\N
blobs/508d125c2e4e1fdccc1f3a75fcb49167d96ed98db9184fb274b64df2c9577cb5.71e330f20ea1a7c3c0f58b9b594caf26	\\x508d125c2e4e1fdccc1f3a75fcb49167d96ed98db9184fb274b64df2c9577cb5	146	1	\N
blobs/07d4aeb77798e9208b2131da4ef0aeac15022b421bac6af1305d311d13263ea3.b932cd1df914a4b490162a3ac0ad8cb3	\\x07d4aeb77798e9208b2131da4ef0aeac15022b421bac6af1305d311d13263ea3	8	1	\N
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
-- Data for Name: summed; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.summed (rows) FROM stdin;
0
\.


--
-- Data for Name: unit; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.unit (id, state, ready_at, turn_host, draw_at, body) FROM stdin;
4294967296	2	\N	\N	\N	\\x12c6010801100128ef8ac8bdab3442720a360a067374646f7574122080858c1cf1d918e6b886b66da66fa2a8be4039e9a06903a0284a3807549e1f5b180822083112ad0c0e246a1b1220d5e59bbdb137f51d33b8fcb157a59038ff7128f3c79b31eca19f384e75c1f9b81a1408926c10996c1880800820f58aa195c90128a50620016801a201420a40fdc7cb049fe30a7e0a9a08af64640bf114fa388251f22888d1328f5a05cbbf41762837a9f0e8ea4096fe46a08d0356d803cd36b69eda846cb35d60414b5b7f0d5a220a20389703fbc803bb5f7df3f3e10d8422f5e38da3f9575b262faa7c434ce815ce7a
4294967297	0	\N	\N	\N	\\x120d0801100128b6f7c8bdab3468005a220a20d857b15e7d285aa5aff036a2f903105edfefd82f26fbda33e8936db2d2724525
\.


--
-- Data for Name: update_queue; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.update_queue (id, body) FROM stdin;
\.


--
-- Data for Name: volunteer; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.volunteer (id, name, joined_at) FROM stdin;
1	ada	1798378226856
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
-- Name: job job_manifest_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.job
    ADD CONSTRAINT job_manifest_key UNIQUE (manifest) DEFERRABLE INITIALLY DEFERRED;


--
-- Name: job job_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.job
    ADD CONSTRAINT job_pkey PRIMARY KEY (id);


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
-- Name: job_by_state; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_by_state ON public.job USING btree (state, id);


--
-- Name: job_by_submitter; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_by_submitter ON public.job USING btree (submitter, id);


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
-- PostgreSQL database dump complete
--


